# yaml-language-server: $schema=../../scenario.schema.json
name: ifca
about: Eight workers find out which of two kinds of data each has, while nodes crash or straggle.
nodes: { worker: 8 }
training:
  strategy: { name: ./ifca.ts, clusters: 2 } # With one cluster, this is federated averaging.
  dataset: csv:two-clusters.csv
  label: label
  partition: column
  partitionBy: device
  clientTest: 25%
  model: softmax
  rounds: 10
  rate: 0.3
# Each seed draws other faults within these bounds.
chaos: { until: 8s, atOnce: { aggregator: 1, worker: 2 }, kinds: [kill, pause, partition], lasting: 100ms..2s }
expect:
  - eventually: training finished
  - atEnd: { personalAccuracy: ">= 0.8" }
