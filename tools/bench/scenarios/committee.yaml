# yaml-language-server: $schema=../../../scenario.schema.json
name: committee
about: Nothing goes wrong in twenty rounds of five aggregators and forty workers.
nodes: { bootstrap: 3, aggregator: 5, worker: 40, client: 1 }
training: { dataset: digits, model: bowl, rounds: 20 }
network: { profile: wan }
expect:
  - always: one model per round
  - sometimes: the committee took a checkpoint
  - eventually: training finished
