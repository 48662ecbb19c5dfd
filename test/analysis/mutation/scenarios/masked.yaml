# yaml-language-server: $schema=../../../../scenario.schema.json
name: mutation-masked
about: Workers mask their updates and one declines every sum. Nothing may wait for a time-out.
nodes: { bootstrap: 1, aggregator: 3, worker: 6, client: 1 }
training:
  model: bowl
  dimensions: 8
  rounds: 3
  secureAggregation: { stepTimeout: 20s }
  consent: { withdrawals: [{ round: 1, workers: [worker-00] }] }
network: { profile: wan }
expect:
  - always: { attendance: ">= 5" }
  - sometimes: sum-unmasked
  - eventually: training finished
limits: { virtualTime: 7500ms }
