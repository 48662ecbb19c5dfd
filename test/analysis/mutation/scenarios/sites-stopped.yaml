# yaml-language-server: $schema=../../../../scenario.schema.json
name: mutation-sites-stopped
about: Sites evaluate each model, and get the last one although a client stops the training.
nodes: { bootstrap: 1, aggregator: 3, worker: 3, client: 1 }
training:
  dataset: sites
  sites: { columns: { age: { mean: 50, deviation: 10 } }, classes: [well, ill] }
  label: outcome
  quorum: 50%
  model: softmax
  rounds: 9
client: { stopAfterRound: 2 }
network: { profile: wan }
expect:
  - sometimes: round-evaluated
  - sometimes: training was stopped
  - eventually: every site has the model
limits: { virtualTime: 20s }
