name: sites
about: A model of one's own is trained on a folder of tables, by a strategy with state on both sides.
draws: 2
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training: { model: ../src/linear-svm.ts, dataset: "csv:sites/", label: species, strategy: scaffold, rate: 0.01, rounds: 3, saveEvery: 2 }
expect:
  - sometimes: { attendance: ">= 2" }
  - eventually: training finished
