name: clinic
about: >-
  The clinic of learning/consent.md and operate/runbook.md. Simulated persons take the place of enrolled ones.
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training:
  dataset: csv:patients.csv
  label: outcome
  model: softmax
  rounds: 10
  # A worker that restarts while it trains pays for the round again, so the budget must outlast the chaos.
  privacy: { mechanism: dp-sgd, epsilon: 4, noiseMultiplier: 12, samplingRate: 50% }
  consent: { purpose: triage, withdrawals: [{ round: 3, persons: 20%, delete: true }] }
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
