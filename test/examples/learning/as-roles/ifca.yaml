name: ifca
about: Eight devices find out which of two kinds of data each has, while nodes crash or straggle.
roles: { server: ./ifca.ts, device: ./ifca.ts }
nodes: { server: 1, device: 8 }
ifca: { clusters: 2 } # With one cluster, this is federated averaging.
training:
  dataset: csv:two-clusters.csv
  label: label
  partition: column
  partitionBy: device
  clientTest: 25%
  model: softmax
  rounds: 10
  rate: 0.3
# Each seed draws other faults within these bounds.
chaos: { until: 4s, atOnce: { server: 1, device: 2 }, kinds: [kill, pause, partition], lasting: 100ms..2s }
expect:
  - always: a cluster averages only the devices that chose it in that round
  - sometimes: averaged
  - atEnd: { personalAccuracy: ">= 0.8" }
