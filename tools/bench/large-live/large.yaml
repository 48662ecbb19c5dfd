name: large
about: Four workers train a large model for three rounds, by a trainer that costs almost nothing.
nodes: { bootstrap: 1, aggregator: 1, worker: 4, client: 1 }
# Each round waits for all workers, so that a busy machine does the same job as a quiet one.
training:
  { trainer: python3 train.py, trainerConfig: { n: 1000000 }, dataset: "csv:rows.csv", rounds: 3, quorum: 100%,
    joinTimeout: off, roundTimeout: off, suspectAt: off }
expect:
  - eventually: training finished
