# yaml-language-server: $schema=../../scenario.schema.json
name: soak-learning
about: A committee trains a small model with three workers, round after round. A delay on the workers' links sets the pace.
nodes: { bootstrap: 2, aggregator: 3, worker: 3, client: 1 }
training:
  { model: bowl, dimensions: 2000, rounds: 1000000, quorum: 60%, roundTimeout: 20s, joinTimeout: 60s, heartbeatEvery: 4s, deviationMin: 2s,
    followEvery: 10s, retryAfter: 4s, resendAfter: 10s }
committee: { electionTimeout: 6s, heartbeatEvery: 1500ms }
membership: { announceEvery: 15s, presenceTimeout: 60s, exchangeEvery: 10s, retryAfter: 4s }
faults:
  - { id: pace, at: 0s, link: { from: { worker: all }, to: { aggregator: all }, delay: 4s } }
expect:
  - always: one model per round
  - sometimes: round-closed
