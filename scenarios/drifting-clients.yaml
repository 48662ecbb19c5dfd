# yaml-language-server: $schema=../scenario.schema.json
name: drifting-clients
about: >-
  Each of ten workers has few of the ten digits, and drifts towards a model of those alone. SCAFFOLD corrects the drift, also for
  two workers that restart. Compare it with FedAvg by --set training.strategy=fedavg.
nodes: { bootstrap: 1, aggregator: 3, worker: 10, client: 1 }
training:
  dataset: digits
  model: softmax
  partition: dirichlet
  alpha: 0.1
  strategy: scaffold
  rounds: 10
  rate: 0.02
  momentum: 0
network: { profile: wan }
faults:
  - { id: restart, at: round 5, kill: { worker: 2 }, restart: 500ms }
expect:
  - always: one model per round
  - sometimes: a worker resumed from disk
  - eventually: training finished
