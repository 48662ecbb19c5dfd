# yaml-language-server: $schema=../scenario.schema.json
name: gossip-averaging-chaos
about: >-
  Each seed draws other faults for a ring of four nodes that exchange compressed differences. Every living node finishes
  its rounds.
nodes: { gossip-learner: 4 }
gossip-averaging: { model: bowl, dimensions: 8, rounds: 16, localSteps: 2, evaluateEvery: 16, compression: int8, wait: 500ms, staleness: 2, saveEvery: 3 }
network: { profile: wan }
device: { speed: 30000 FLOP/s }
disk: { save: 30ms }
chaos:
  until: 4s
  atOnce: { gossip-learner: all }
  dead: { gossip-learner: 2 }
  kinds: [kill, powerOff, pause, slow, partition, gate, link, disk, tornWrites, clock, compute, lyingSync]
  at: [round-opened, gossip-caught-up, gossip-copy-lost]
limits: { virtualTime: 15m }
expect:
  - sometimes: a node went on without a late neighbour
  - sometimes: a node caught up with its neighbours
  - sometimes: gossip-copy-lost
  - atEnd: { accuracy: ">= 0.5" }
