# yaml-language-server: $schema=../../../scenario.schema.json
name: training-10000
about: Ten thousand workers and twenty aggregators train the surrogate. Lists of workers travel as blobs.
nodes: { bootstrap: 3, aggregator: 20, worker: 10000, client: 1 }
start: { stagger: 100us }
training: { model: bowl, dimensions: 64, rounds: 5, roundTimeout: 20s, joinTimeout: 30s, heartbeatEvery: 5s, deviationMin: 1s }
membership: { announceEvery: 30s, presenceTimeout: 90s, exchangeEvery: 5s }
committee: { checkpointEvery: 4 }
network: { profile: wan }
expect:
  - always: one model per round
  - sometimes: the committee took a checkpoint
  - eventually: training finished
limits: { virtualTime: 3m }
