name: large-soak
about: Two workers train two million weights, round after round. A delay on their links sets the pace.
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training:
  { trainer: python3 train.py, trainerConfig: { n: 2000000 }, dataset: "csv:rows.csv", rounds: 1000000, quorum: 50%,
    roundTimeout: 60s, joinTimeout: 120s, heartbeatEvery: 4s, deviationMin: 4s, resendAfter: 30s }
membership: { announceEvery: 15s, presenceTimeout: 60s, exchangeEvery: 10s, retryAfter: 4s }
faults:
  - { id: pace, at: 0s, link: { from: { worker: all }, to: { aggregator: all }, delay: 8s } }
expect:
  - always: one model per round
  - sometimes: round-closed
