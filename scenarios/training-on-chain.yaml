# yaml-language-server: $schema=../scenario.schema.json
name: training-on-chain
about: A sponsor pays three contributors for four rounds. One contributor dies, and the sponsor restarts. Light clients verify each model.
nodes: { validator: 4, sponsor: 1, contributor: 3, light-client: 2 }
chain: { statusEvery: 500ms }
chainTraining: { model: softmax, rate: 0.01, rounds: 4, roundTimeout: 1s }
network: { profile: lan }
faults:
  - { id: contributor-dies, at: { observe: job-round-closed, where: { round: 1 } }, kill: { id: contributor-02 } }
  - { id: sponsor-restarts, at: { observe: model-merged, where: { round: 3 }, after: 5ms }, kill: { id: sponsor-00 }, restart: 500ms }
limits: { virtualTime: 7s }
expect:
  - always: a verified model was merged from the updates that were trained and paid
  - always: a contributor trains only on a model that the chain made current
  - sometimes: a sponsor merged a round without a contributor
  - sometimes: a job finished
  - eventually: a light client verifies the last model
  - atEnd: { chainAccuracy: ">= 0.85" }
