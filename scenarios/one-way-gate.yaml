# yaml-language-server: $schema=../scenario.schema.json
name: one-way-gate
about: Whoever leads can hear the other aggregators, and they cannot hear it. Another one leads, and the old leader follows.
nodes: { bootstrap: 3, aggregator: 5, worker: 20, client: 2 }
training: { dataset: digits, model: mlp, rounds: 12 }
network: { profile: wan, loss: 0.5% }
faults:
  - { id: mute, at: round 3 + 50ms, gate: { from: { aggregator: leader }, to: { aggregator: all } }, for: 6s }
expect:
  - always: one model per round
  - always: one leader a term
  - sometimes: a leader was elected again
  - eventually: training finished
