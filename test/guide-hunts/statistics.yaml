name: statistics
about: >-
  The statistics of columns of learning/sites.md.
nodes: { bootstrap: 1, aggregator: 1, worker: 4, client: 1 }
training:
  dataset: sites
  label: outcome
  sites:
    folder: four-sites
    classes: [well, ill]
    columns: { age: number, pulse: number }
  statistics: columns
network: { profile: wan, latency: 150ms }
disk: { save: 100ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { bootstrap: all, aggregator: all, worker: all, client: all }
  at: [round-opened, sum-step-begun, update-sent, round-closed, leader-elected]
limits: { virtualTime: 5m }
expect:
  - eventually: training finished
  - eventually: every site has the model
  - eventually: recovers
