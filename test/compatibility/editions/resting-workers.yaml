name: resting-workers
about: A worker that is not selected for a round sends nothing.
edition: 6
nodes: { bootstrap: 1, aggregator: 1, worker: 6, client: 1 }
training: { model: bowl, dimensions: 4, rounds: 4, selection: { workers: 2 } }
expect: [{ eventually: training finished }]
