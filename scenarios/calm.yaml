# yaml-language-server: $schema=../scenario.schema.json
name: calm
about: Nothing goes wrong. Five aggregators commit one model a round from everybody's updates, and take checkpoints.
nodes: { bootstrap: 3, aggregator: 5, worker: 20, client: 2 }
training: { dataset: digits, model: mlp, rounds: 12 }
network: { profile: wan }
expect:
  - always: one model per round
  - sometimes: the committee took a checkpoint
  - eventually: bootstraps agree on who is there
  - eventually: training finished
  - atEnd: { accuracy: ">= 0.90" }
