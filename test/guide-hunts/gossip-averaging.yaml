name: gossip-averaging
about: >-
  The learners of systems/swarm/gossip-averaging.md.
nodes: { gossip-learner: 5 }
gossip-averaging: { model: bowl, dimensions: 8, rounds: 20, localSteps: 5, evaluateEvery: 10, compression: int8 }
network: { profile: wan, latency: 150ms }
disk: { save: 100ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { gossip-learner: all }
  dead: { gossip-learner: 2 }
  at: [round-opened, gossip-caught-up]
limits: { virtualTime: 15m }
expect:
  - eventually: { accuracy: ">= 0.5" }
  - eventually: recovers
