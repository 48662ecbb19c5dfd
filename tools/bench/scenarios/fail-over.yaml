# yaml-language-server: $schema=../../../scenario.schema.json
name: fail-over
about: The leader of the sixth round dies in the middle of it.
nodes: { bootstrap: 3, aggregator: 5, worker: 40, client: 1 }
training: { dataset: digits, model: bowl, rounds: 8 }
network: { profile: wan }
faults:
  - { id: leader-dies, at: { observe: update-counted, where: { round: 6 } }, kill: { aggregator: leader } }
expect:
  - always: one model per round
  - sometimes: a leader was elected again
  - eventually: training finished
