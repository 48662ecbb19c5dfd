name: robust-compressed
about: >-
  A rule that needs every update, as in learning/robust-learning.md, with the updates of learning/ways-of-training.md.
nodes: { bootstrap: 1, aggregator: 3, worker: 5, client: 1 }
training: { model: bowl, dimensions: 8, rounds: 5, aggregate: trimmed-mean, byzantine: 1, compression: int8 }
network: { profile: wan, latency: 150ms }
disk: { save: 100ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { bootstrap: all, aggregator: all, worker: all, client: all }
  dead: { aggregator: 1, worker: 1 }
  at: [round-opened, update-sent, round-closed, leader-elected]
limits: { virtualTime: 5m }
expect:
  - eventually: training finished
  - eventually: recovers
