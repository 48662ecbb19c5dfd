name: committee
about: One aggregator closes three rounds as a live node, with a checkpoint after the second.
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training: { model: bowl, dimensions: 16, rounds: 3, joinTimeout: 60s }
committee: { checkpointEvery: 2 }
expect:
  - sometimes: the committee took a checkpoint
  - eventually: training finished
