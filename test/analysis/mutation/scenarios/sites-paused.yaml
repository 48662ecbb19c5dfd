# yaml-language-server: $schema=../../../../scenario.schema.json
name: mutation-sites-paused
about: One site pauses after the last round, so its evaluation and the delivery end by their time-outs.
nodes: { bootstrap: 1, aggregator: 3, worker: 3, client: 1 }
training:
  dataset: sites
  sites: { columns: { age: { mean: 50, deviation: 10 } }, classes: [well, ill] }
  label: outcome
  quorum: 50%
  model: softmax
  rounds: 2
  roundTimeout: 600ms
network: { profile: wan }
faults:
  - { id: away, at: { observe: round-closed, where: { round: 2 } }, for: 4s, pause: { id: worker-01 } }
expect:
  - sometimes: site-missed
  - sometimes: delivery-overdue
  - eventually: training finished
limits: { virtualTime: 30s }
