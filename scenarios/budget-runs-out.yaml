# yaml-language-server: $schema=../scenario.schema.json
name: budget-runs-out
about: >-
  Workers train by DP-SGD with too little noise for twenty rounds. Each stops before a round would exceed a person's budget,
  also the two that lose power and start again, and the committee ends the training with their reason.
nodes: { bootstrap: 1, aggregator: 3, worker: 8, client: 1 }
training:
  model: softmax
  rounds: 20
  localEpochs: 1
  rate: 0.5
  momentum: 0
  privacy: { mechanism: dp-sgd, epsilon: 4, noiseMultiplier: 1.3, samplingRate: 20%, clip: 1 }
  consent: { rowsPerPerson: 5 }
faults:
  - { id: power-cut, at: { observe: budget-charged, where: { round: 2 } }, powerOff: { worker: 2 }, restart: 1s }
expect:
  - always: every release is charged first, within the budget
  - sometimes: release-refused
  - sometimes: training was stopped
