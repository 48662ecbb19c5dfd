name: fedper
about: Devices share the first layer, and keep the second.
edition: 7
roles: { server: ../src/fedper.ts, device: ../src/fedper.ts }
nodes: { server: 1, device: 3 }
training:
  dataset: csv:sites/north/rows.csv
  label: outcome
  clientTest: 20%
  model: mlp
  hidden: 4
  batch: 8
  rounds: 5
expect:
  - sometimes: model-evaluated
  - atEnd: { personalAccuracy: ">= 0.7" }
