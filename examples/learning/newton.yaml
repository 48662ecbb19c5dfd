# yaml-language-server: $schema=../../scenario.schema.json
name: newton
about: Five workers fit a logistic regression by Newton's method, and the aggregator sees only the masked sums.
nodes: { worker: 5 }
training:
  trainer: python3 newton.py
  strategy: trainer
  dataset: breast-cancer
  rounds: 12
  quorum: 100% # A round without a worker would be a step of another fit.
  secureAggregation: {}
# Each seed draws other faults within these bounds.
chaos: { until: 8s, atOnce: { aggregator: 1, worker: 2 }, kinds: [kill, pause, partition], lasting: 100ms..2s }
expect:
  - eventually: training finished
  - atEnd: { accuracy: ">= 0.93" }
