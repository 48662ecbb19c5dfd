name: stored
nodes: { worker: 3 }
training: { strategy: ./scaffold.ts, dataset: breast-cancer, model: softmax, rounds: 2 }
expect:
  - eventually: training finished
