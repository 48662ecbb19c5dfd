name: blocked-dial
about: A worker dials during a partition, and gets through when it ends.
draws: 3
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training: { model: bowl, rounds: 1 }
faults: [{ id: split, at: 0s, for: 1s, partition: [{ worker: 1 }, rest] }]
expect: [{ eventually: training finished }]
