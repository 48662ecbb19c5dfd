# yaml-language-server: $schema=../scenario.schema.json
name: slow-member
about: One aggregator is alive and slow in everything, a grey failure. It delays rounds and breaks nothing.
nodes: { bootstrap: 3, aggregator: 5, worker: 20, client: 2 }
training: { dataset: digits, model: mlp, rounds: 12 }
network: { profile: wan, loss: 0.5% }
faults:
  - { id: slow-processor, at: round 3, slow: { nodes: { aggregator: 2..2 }, factor: 200 }, for: 15s }
  - { id: slow-disk, at: round 3, disk: { nodes: { aggregator: 2..2 }, slowFactor: 50 }, for: 15s }
  - { id: slow-line, at: round 3, link: { from: { aggregator: 2..2 }, to: { aggregator: all }, delay: 300ms }, for: 15s }
expect:
  - always: one model per round
  - sometimes: the committee took a checkpoint
  - eventually: training finished
  - atEnd: { accuracy: ">= 0.90" }
