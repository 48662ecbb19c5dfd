name: joining-sites
about: >-
  A fourth site joins and another is removed, as in operate/joining.md and learning/sites.md.
nodes: { bootstrap: 1, aggregator: 1, worker: 4, client: 1 }
training:
  dataset: sites
  label: outcome
  sites:
    folder: four-sites
    classes: [well, ill]
    columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } }
  model: softmax
  rounds: 6
  quorum: 60%
  secureAggregation: { protocol: secagg }
  siteMetrics: shared
faults:
  - { id: invited, at: 6s, join: { id: worker-03 }, roster: true }
  - { id: removed, at: 19s, leave: { id: worker-01 }, roster: true }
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
