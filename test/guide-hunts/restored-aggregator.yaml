name: restored-aggregator
about: >-
  One of three aggregators is restored from a backup, as in operate/recovery.md. The training continues an earlier
  one, as in learning/ways-of-training.md. A sole aggregator cannot be restored alone, because workers repeat no round.
nodes: { bootstrap: 1, aggregator: 3, worker: 3, client: 1 }
# two-rounds has the checkpoint and the model of the same training with `rounds: 2` and no faults.
training: { model: bowl, dimensions: 8, strategy: fedprox, resume: two-rounds, rounds: 10 }
faults:
  - { id: restore, at: 3s, for: 4s, restore: { nodes: { id: aggregator-01 }, down: 200ms } }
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
