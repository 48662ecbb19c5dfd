name: attacked
about: The user's rule meets the user's attack.
draws: 4
nodes: { bootstrap: 1, aggregator: 1, worker: 5, client: 1 }
training:
  dataset: csv:sites/north/rows.csv
  testData: sites/south/rows.csv
  label: outcome
  model: softmax
  batch: 8
  rounds: 3
  aggregate: ../src/shortest.ts
  byzantine: 1
wrap: { worker: { count: 1, as: ../src/reverse.ts, options: { length: 10 } } }
expect:
  - eventually: training finished
  - atEnd: { accuracy: ">= 0.7" }
