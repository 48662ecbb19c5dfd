# yaml-language-server: $schema=../scenario.schema.json
name: any-attack-on-skewed-data
about: >-
  Three of fifteen workers attack, and the seed chooses how. The honest workers hold unequal shares of the digits, so their
  updates differ too. The trimmed mean of clipped and mixed updates keeps the model near its baseline.
nodes: { bootstrap: 1, aggregator: 1, worker: 15, client: 1 }
training:
  dataset: digits
  model: softmax
  rounds: 5
  partition: dirichlet
  alpha: 1
  aggregate: trimmed-mean
  preAggregate: [arc, nnm]
  byzantine: 3
wrap:
  worker: { count: 3, as: any }
expect:
  - always: one model per round
  - eventually: training finished
  - atEnd: { accuracy: ">= baseline - 0.1" }
