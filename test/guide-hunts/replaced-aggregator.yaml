name: replaced-aggregator
about: >-
  An aggregator is replaced, as in operate/recovery.md and systems/learning/README.md.
nodes: { bootstrap: 1, aggregator: 4, worker: 2, client: 1 }
training: { model: bowl, dimensions: 8, rounds: 8 }
faults:
  - { id: removal, at: 4s, leave: { id: aggregator-01 }, roster: true }
  - { id: replacement, at: 6s, join: { id: aggregator-03 }, roster: true }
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
