# yaml-language-server: $schema=../scenario.schema.json
name: two-aggregators-down
about: Two of five aggregators die for good, the leader among them. The other three serve all workers and go on.
nodes: { bootstrap: 3, aggregator: 5, worker: 20, client: 2 }
training: { dataset: digits, model: mlp, rounds: 12 }
network: { profile: wan, loss: 0.5% }
faults:
  - { id: first, at: round 3, kill: { aggregator: leader } }
  - { id: second, at: round 5 + 100ms, powerOff: { aggregator: leader } }
expect:
  - always: one model per round
  - sometimes: a leader was elected again
  - sometimes: an aggregator took workers over
  - eventually: training finished
  - atEnd: { accuracy: ">= 0.90" }
