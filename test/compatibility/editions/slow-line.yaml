name: slow-line
about: The time-outs of rounds follow from a slow line.
draws: 5
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training: { model: quadratic, dimensions: 25000, rounds: 2 }
network: { bandwidth: 100kbit/s }
limits: { virtualTime: 5m }
expect: [{ sometimes: round-closed }]
