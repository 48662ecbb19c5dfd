# yaml-language-server: $schema=../../../scenario.schema.json
name: soak
about: Ten nodes train a surrogate as fast as they can, for `orrery soak`.
nodes: { bootstrap: 1, aggregator: 3, worker: 5, client: 1 }
training: { model: bowl, dimensions: 2000, rounds: 1000000, roundTimeout: 4s }
expect:
  - always: one model per round
  - sometimes: the committee took a checkpoint
limits: { virtualTime: 4h }
