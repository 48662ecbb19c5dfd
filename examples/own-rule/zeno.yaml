# yaml-language-server: $schema=../../scenario.schema.json
name: zeno
about: Nine of fifteen workers negate their updates, while aggregators crash. The server has 100 rows to judge them by.
nodes: { bootstrap: 1, aggregator: 3, worker: 15, client: 1 }
training:
  dataset: digits
  model: softmax
  rounds: 8
  localSteps: 10
  momentum: 0
  aggregate: ./zeno.ts
  byzantine: 9
  rootSamples: 100
wrap: { worker: { count: 9, as: sign-flip } }
# Each seed draws other faults within these bounds.
chaos: { until: 3s, atOnce: { aggregator: 1 }, kinds: [kill], lasting: 100ms..1s }
expect:
  - always: one model per round
  - eventually: training finished
  - atEnd: { accuracy: ">= 0.7" }
