name: restored-aggregator
about: >-
  One of three aggregators is restored from a backup, as in operate/recovery.md.
draws: 4
nodes: { bootstrap: 1, aggregator: 3, worker: 3, client: 1 }
training: { model: bowl, dimensions: 8, rounds: 8 }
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
