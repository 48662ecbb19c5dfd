name: stored
nodes: { worker: 3 }
training: { strategy: ./scaffold.ts, dataset: "csv:rows.csv", label: label, model: softmax, rounds: 2 }
expect:
  - eventually: training finished
