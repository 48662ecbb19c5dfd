# yaml-language-server: $schema=../../../../scenario.schema.json
name: mutation-last-quorum
about: One of three members is dead, so that both others are needed; one has a full disk for a while, and they cannot hear each other for another.
nodes: { bootstrap: 1, aggregator: 3, worker: 4, client: 1 }
training: { model: bowl, dimensions: 8, rounds: 10, quorum: 50%, roundTimeout: 2s }
committee: { checkpointEvery: 1 }
network: { profile: wan, loss: 0.5%, keepAlive: 500ms, stallLimit: 500ms, dialTimeout: 300ms }
disk: { save: 20ms }
faults:
  - { id: death, at: round 2 + 100ms, kill: { aggregator: leader } }
  - { id: full, at: { observe: round-closed, where: { round: 4 }, after: 0s }, for: 3s, disk: { nodes: { aggregator: all }, full: true } }
  - { id: split, at: round 6, for: 4s, partition: [{ id: aggregator-00 }, { id: aggregator-01 }, { id: aggregator-02 }, rest] }
  - { id: split-again, at: round 8, for: 4s, partition: [{ id: aggregator-00 }, { id: aggregator-01 }, { id: aggregator-02 }, rest] }
expect:
  - always: one model per round
  - sometimes: a leader was elected again
  - eventually: training finished
limits: { virtualTime: 120s }
