# yaml-language-server: $schema=../scenario.schema.json
name: byzantine-behind-masks
about: >-
  Two of forty workers send their update turned round and twenty times as long, and masks hide who they are. They spoil at most
  two of five groups, and the median of the groups' means still learns.
nodes: { bootstrap: 1, aggregator: 3, worker: 40, client: 1 }
training:
  model: softmax
  rounds: 5
  secureAggregation: { groups: 5, colluders: 2 }
  aggregate: median
  byzantine: 2
network: { profile: wan }
wrap:
  worker: { count: 2, as: sign-flip, factor: 20 }
expect:
  - always: an update enters one unmasked sum at most
  - sometimes: a round counted the update of an adversary
  - atEnd: { accuracy: ">= 0.7" }
