# yaml-language-server: $schema=../scenario.schema.json
name: skewed-clocks
about: No two clocks agree, some run fast, some jump. Nothing that is decided depends on what time anybody believes it is.
nodes: { bootstrap: 3, aggregator: 5, worker: 20, client: 2 }
training: { dataset: digits, model: mlp, rounds: 12 }
network: { profile: wan, loss: 0.5% }
clock: { skew: 30s, drift: 500ppm }
faults:
  - { id: jump-back, at: round 3, clock: { nodes: { aggregator: 2 }, jump: -1h } }
  - { id: jump-ahead, at: round 5, clock: { nodes: { aggregator: leader }, jump: 1h } }
  - { id: fast, at: round 6, clock: { nodes: { worker: 10 }, drift: 100000ppm }, for: 10s }
expect:
  - always: one model per round
  - sometimes: the committee took a checkpoint
  - eventually: training finished
  - atEnd: { accuracy: ">= 0.90" }
