# yaml-language-server: $schema=../../scenario.schema.json
name: scaffold
about: Ten workers with different digits correct their drift by control variates, while nodes crash or straggle.
nodes: { worker: 10 }
training:
  { strategy: ./scaffold.ts, dataset: digits, partition: dirichlet, alpha: 0.1, model: softmax, rounds: 12, localSteps: 10, rate: 0.03 }
# Each seed draws other faults within these bounds.
chaos: { until: 8s, atOnce: { aggregator: 1, worker: 2 }, kinds: [kill, pause, partition], lasting: 100ms..2s }
expect:
  - eventually: training finished
  - atEnd: { accuracy: ">= 0.65" }
