# yaml-language-server: $schema=../scenario.schema.json
name: curious-server
about: >-
  The aggregator tells some workers that a victim has dropped out, and others that it has survived, to get both of its secrets.
  The workers notice that their lists differ, and it learns only the sum.
nodes: { bootstrap: 1, aggregator: 1, worker: 12, client: 1 }
training:
  model: softmax
  rounds: 3
  secureAggregation: { colluders: 1 }
wrap:
  aggregator: { count: 1, as: split-view }
expect:
  - always: no aggregator gets both kinds of shares of one worker
  - always: an update enters one unmasked sum at most
  - sometimes: sum-declined
  - sometimes: shares-revealed
  - eventually: client-finished
