# yaml-language-server: $schema=../../scenario.schema.json
name: soak
about: Ten nodes train a surrogate until their client is killed, which ends the run. Meanwhile their memory can be watched.
draws: 1
nodes: { bootstrap: 1, aggregator: 3, worker: 5, client: 1 }
training: { model: bowl, dimensions: 2000, rounds: 100000, roundTimeout: 4s }
faults:
  - { id: end, at: 30m, kill: { client: 1 } }
expect:
  - always: one model per round
  - sometimes: the committee took a checkpoint
limits: { virtualTime: 4h }
