name: one-aggregator
about: >-
  The first training of sdk/python/README.md, and of learning/trainers.md, with a small external trainer.
nodes: { bootstrap: 1, aggregator: 1, worker: 4, client: 1 }
training:
  trainer: node ../compatibility/stored/1f64f5b0/scenarios/trainer.mjs
  dataset: csv:patients.csv
  label: outcome
  rounds: 6
  clientMetrics: true
network: { profile: wan, latency: 150ms }
disk: { save: 100ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { bootstrap: all, aggregator: all, worker: all, client: all }
  at: [round-opened, update-sent, round-closed, leader-elected]
limits: { virtualTime: 5m }
expect:
  - eventually: training finished
  - eventually: recovers
