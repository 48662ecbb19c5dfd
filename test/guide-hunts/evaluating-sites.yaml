name: evaluating-sites
about: >-
  Sites without masks under three aggregators, as in learning/flower-bridge.md, learning/data.md and learning/sites.md.
nodes: { bootstrap: 1, aggregator: 3, worker: 3, client: 1 }
training:
  dataset: sites
  label: outcome
  sites:
    folder: three-sites
    classes: [well, ill]
    columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } }
  model: softmax
  rounds: 4
  earlyStopping: { metric: loss, patience: 3 }
network: { profile: wan, latency: 150ms }
disk: { save: 100ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { bootstrap: all, aggregator: all, worker: all, client: all }
  dead: { aggregator: 1 }
  at: [round-opened, update-sent, round-closed, leader-elected]
limits: { virtualTime: 5m }
expect:
  - eventually: training finished
  - eventually: every site has the model
  - eventually: recovers
