name: growing
nodes: { bootstrap: 1, aggregator: 3, worker: 4, client: 1 }
training: { model: bowl, rounds: 14, secureAggregation: {} }
network: { profile: wan }
faults:
  - { id: admit, at: round 2, join: { id: worker-03 }, roster: true }
  - { id: lose, at: round 8, kill: { id: worker-01 } }
  - { id: remove, at: round 11, leave: { id: worker-01 }, roster: true }
expect:
  - sometimes: client-finished
