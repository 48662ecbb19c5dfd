name: many-workers
about: Thousands of workers share the rows by a shuffle.
edition: 6
nodes: { bootstrap: 1, aggregator: 1, worker: 4097, client: 1 }
training: { dataset: digits, model: softmax, rounds: 1, joinTimeout: 10m, selection: { workers: 2 } }
expect: [{ eventually: training finished }]
