name: swarm
about: >-
  The peers of learning/ways-of-training.md, and of README.md, all-reduce.md and
  distributed-checkpoints.md in systems/swarm.
nodes: { swarm-peer: 5 }
swarm: { model: bowl, dimensions: 8, rounds: 6, localSteps: 4, rate: 0.02, compression: int8 }
network: { profile: wan, latency: 150ms }
disk: { save: 100ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { swarm-peer: all }
  dead: { swarm-peer: 1 } # A checkpoint survives the loss of a third of its holders.
  at: [round-opened, group-joined, all-reduce-ended, swarm-stepped]
limits: { virtualTime: 15m }
expect:
  - eventually: the swarm finished
  - eventually: recovers
