name: selected-workers
about: >-
  The selection and early stopping of learning/ways-of-training.md.
nodes: { bootstrap: 1, aggregator: 3, worker: 6, client: 1 }
training:
  model: bowl
  dimensions: 8
  rounds: 5
  selection: { fraction: 25%, availability: devices.csv }
  earlyStopping: { metric: accuracy, target: 0.99, patience: 10 }
network: { profile: wan, latency: 150ms }
disk: { save: 100ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { bootstrap: all, aggregator: all, worker: all, client: all }
  dead: { worker: 1 }
  at: [round-opened, update-sent, round-closed, leader-elected]
limits: { virtualTime: 5m }
expect:
  - eventually: training finished
  - eventually: recovers
