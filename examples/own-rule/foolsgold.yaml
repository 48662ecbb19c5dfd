# yaml-language-server: $schema=../../scenario.schema.json
name: foolsgold
about: Six sybils send the same forged update, beside nine honest workers with unequal data, while aggregators crash.
nodes: { bootstrap: 1, aggregator: 3, worker: 15, client: 1 }
training:
  dataset: digits
  model: softmax
  rounds: 8
  localSteps: 10
  momentum: 0
  partition: dirichlet
  alpha: 0.5
  aggregate: ./foolsgold.ts
wrap: { worker: { count: 6, as: ipm, factor: 3 } }
# Each seed draws other faults within these bounds.
chaos: { until: 3s, atOnce: { aggregator: 1 }, kinds: [kill], lasting: 100ms..1s }
expect:
  - always: one model per round
  - eventually: training finished
  - atEnd: { accuracy: ">= 0.7" }
