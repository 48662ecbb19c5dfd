name: masked-committee
about: >-
  LightSecAgg under three aggregators, as in learning/secure-aggregation.md.
nodes: { bootstrap: 1, aggregator: 3, worker: 5, client: 1 }
training: { model: bowl, dimensions: 8, rounds: 3, quorum: 60%, secureAggregation: { protocol: lightsecagg } }
network: { profile: wan, latency: 150ms }
disk: { save: 100ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { bootstrap: all, aggregator: all, worker: all, client: all }
  dead: { aggregator: 1, worker: 1 }
  at: [round-opened, sum-step-begun, update-sent, round-closed, leader-elected]
limits: { virtualTime: 5m }
expect:
  - eventually: training finished
  - eventually: recovers
