# yaml-language-server: $schema=../scenario.schema.json
name: failing-devices
about: Devices of some workers and aggregators drop what they compute for a while. Tasks are tried again, the lead passes on, and every round closes.
nodes: { bootstrap: 3, aggregator: 5, worker: 20, client: 2 }
training: { dataset: digits, model: mlp, rounds: 12, roundTimeout: 4s }
network: { profile: wan, loss: 0.5% }
faults:
  - { id: shaky-workers, at: round 2, compute: { nodes: { worker: 0..7 }, fail: 50% }, for: 12s }
  - { id: dead-workers, at: round 4, compute: { nodes: { worker: 8..10 }, fail: 100% }, for: 6s }
  - { id: shaky-members, at: round 2, compute: { nodes: { aggregator: 0..2 }, fail: 30% }, for: 12s }
  - { id: failing-leader, at: { observe: round-merging, where: { round: 8 } }, compute: { nodes: { aggregator: leader }, fail: 100% }, for: 10s }
expect:
  - always: one model per round
  - sometimes: a round was overdue
  - sometimes: a leader stepped down
  - eventually: training finished
  - atEnd: { accuracy: ">= 0.90" }
