# yaml-language-server: $schema=../scenario.schema.json
name: byzantine-gradients-mean
about: >-
  The control of byzantine-gradients: the same ten liars against the mean. The committee still agrees on one model
  a round, bit for bit, and the model is worthless: that is what is expected here.
nodes: { bootstrap: 3, aggregator: 5, worker: 40, client: 2 }
training: { dataset: digits, model: softmax, rounds: 20, aggregate: mean }
network: { profile: wan, loss: 0.5% }
wrap:
  worker: { count: 10, as: ipm }
expect:
  - always: one model per round
  - sometimes: a round counted the update of an adversary
  - always: { accuracy: "<= 0.30" }
