# yaml-language-server: $schema=../../scenario.schema.json
name: ditto
about: Eight workers with different digits train a shared model and a personal one each, while nodes crash or straggle.
nodes: { worker: 8 }
training:
  strategy: { name: ./ditto.ts, lambda: 0.1 }
  dataset: digits
  partition: dirichlet
  alpha: 0.1
  clientTest: 20%
  model: softmax
  rounds: 8
  localSteps: 10
  momentum: 0
# Each seed draws other faults within these bounds.
chaos: { until: 8s, atOnce: { aggregator: 1, worker: 2 }, kinds: [kill, pause, partition], lasting: 100ms..2s }
expect:
  - eventually: training finished
  - atEnd: { personalAccuracy: ">= 0.85" }
