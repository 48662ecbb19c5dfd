# yaml-language-server: $schema=../../../../scenario.schema.json
name: mutation-failing-slow-parts
about: Like failing-slow-devices, with draws in which a task fails while a member verifies a merge or sums its part.
salt: 5
nodes: { bootstrap: 1, aggregator: 3, worker: 4, client: 1 }
training: { model: bowl, dimensions: 200, rounds: 4, quorum: 50%, joinTimeout: 5s, roundTimeout: 10s, retryAfter: 300ms, heartbeatEvery: 2s }
committee: { electionTimeout: 2s, heartbeatEvery: 500ms }
network: { profile: lan }
device: { speed: 20 MFLOP/s, spread: 0.6 }
faults:
  - { id: slow, at: 1ms, slow: { nodes: { aggregator: all }, factor: 5000 } }
  - { id: shaky, at: 1ms, compute: { nodes: { aggregator: all }, fail: 40% }, for: 60s }
expect:
  - always: one model per round
  - sometimes: a leader stepped down
  - eventually: training finished
limits: { virtualTime: 300s }
