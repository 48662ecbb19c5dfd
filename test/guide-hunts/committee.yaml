name: committee
about: >-
  Three aggregators and workers that keep state, as in systems/learning/README.md, operate/live.md,
  learning/ways-of-training.md.
nodes: { bootstrap: 1, aggregator: 3, worker: 4, client: 1 }
training: { model: bowl, dimensions: 8, rounds: 6, strategy: scaffold }
committee: { checkpointEvery: 1 }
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
  - eventually: recovers
