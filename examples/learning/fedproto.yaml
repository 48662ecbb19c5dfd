# yaml-language-server: $schema=../../scenario.schema.json
name: fedproto
about: Six workers with different digits share only prototypes, in PyTorch, while nodes crash or straggle.
nodes: { worker: 6 }
training:
  trainer: python3 fedproto.py
  strategy: { name: trainer, strength: 1 }
  dataset: digits
  partition: dirichlet
  alpha: 0.3
  clientTest: 20%
  rounds: 8
  localSteps: 10
  rate: 0.03
# Each seed draws other faults within these bounds.
chaos: { until: 8s, atOnce: { aggregator: 1, worker: 2 }, kinds: [kill, pause, partition], lasting: 100ms..2s }
expect:
  - eventually: training finished
  - atEnd: { personalAccuracy: ">= 0.7" }
