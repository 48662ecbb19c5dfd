name: cnn
about: Two workers train the cnn for one round, and one of them dies.
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training: { dataset: digits, model: cnn, rounds: 1, localEpochs: 1, quorum: 50%, roundTimeout: 3s }
network: { profile: lan }
faults:
  - { id: death, at: round 1, kill: { worker: 1 } }
expect:
  - sometimes: a round closed without full attendance
  - always: one model per round
