# yaml-language-server: $schema=../../scenario.schema.json
name: moon
about: Six workers with different digits train by a contrastive loss in TensorFlow.js, while nodes crash or straggle.
nodes: { worker: 6 }
training:
  strategy: { name: ./moon.ts, mu: 1 }
  dataset: digits
  partition: dirichlet
  alpha: 0.5
  model: mlp
  hidden: 32
  rounds: 8
  localSteps: 10
  rate: 0.03
# Each seed draws other faults within these bounds.
chaos: { until: 8s, atOnce: { aggregator: 1, worker: 2 }, kinds: [kill, pause, partition], lasting: 100ms..2s }
expect:
  - eventually: training finished
  - atEnd: { accuracy: ">= 0.7" }
