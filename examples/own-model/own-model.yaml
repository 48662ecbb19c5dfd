# yaml-language-server: $schema=../../scenario.schema.json
name: own-model
about: Six workers train a support vector machine from a TypeScript file, and one of them dies.
nodes: { bootstrap: 1, aggregator: 3, worker: 6, client: 1 }
training: { model: ./linear-svm.ts, rate: 0.0003, rounds: 3, localEpochs: 1 }
faults:
  - { id: one-dies, at: round 2, kill: { worker: 1 } }
expect:
  - always: one model per round
  - sometimes: a round closed without full attendance
