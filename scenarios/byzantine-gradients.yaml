# yaml-language-server: $schema=../scenario.schema.json
name: byzantine-gradients
about: >-
  Ten of forty workers know every honest update, and send the mean of them turned round, a hundred times as long.
  Multi-Krum leaves them out, and the model learns.
nodes: { bootstrap: 3, aggregator: 5, worker: 40, client: 2 }
training: { dataset: digits, model: softmax, rounds: 20, aggregate: multi-krum, byzantine: 10 }
network: { profile: wan, loss: 0.5% }
wrap:
  worker: { count: 10, as: ipm }
expect:
  - always: one model per round
  - sometimes: a round counted the update of an adversary
  - atEnd: { accuracy: ">= 0.85" }
