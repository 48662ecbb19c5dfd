name: swarm-chaos
about: Each seed strikes five peers with other faults, all at once too. The living ones must finish with one state.
draws: 2
nodes: { swarm-peer: 5 }
swarm: { model: bowl, dimensions: 16, rounds: 16, localSteps: 4, rate: 0.02, linger: 25s }
network: { profile: wan, loss: 0.5% }
device: { speed: 0.2 MFLOP/s }
disk: { save: 200ms }
chaos:
  until: 20s
  strikes: 10..30
  swarm: 25%
  lasting: 100ms..12s
  kinds: [kill, powerOff, pause, slow, partition, gate, link, disk, tornWrites, clock, compute]
  atOnce: { swarm-peer: all }
  dead: { swarm-peer: 1 }
  at: [round-opened, group-joined, all-reduce-ended, swarm-stepped]
expect:
  - sometimes: a peer took the state from the shares
  - sometimes: a peer took the state from a peer
  - sometimes: a peer rested after a failed task
  - always: peers finish with one state
  - eventually: the swarm finished
limits: { virtualTime: 15m }
