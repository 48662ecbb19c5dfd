# yaml-language-server: $schema=../scenario.schema.json
name: kill-five-workers
about: Five of forty workers die in mid-training. Every round still closes and the model still learns.
nodes: { bootstrap: 3, aggregator: 5, worker: 40, client: 2 }
training: { dataset: digits, model: mlp, rounds: 20, quorum: 70%, roundTimeout: 4s, aggregate: mean }
network: { profile: wan, loss: 0.5% }
faults:
  - { id: massacre, at: round 5, kill: { worker: 5 } }
expect:
  - always: one model per round
  - sometimes: a round closed without full attendance
  - atEnd: { accuracy: ">= 0.90" }
