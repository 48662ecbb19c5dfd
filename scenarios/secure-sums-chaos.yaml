# yaml-language-server: $schema=../scenario.schema.json
name: secure-sums-chaos
about: >-
  Each seed draws other faults for four workers that mask their updates, and for their committee, some between the
  steps of a secure sum. No update is revealed, each is charged to the privacy budget, and the training ends.
nodes: { bootstrap: 1, aggregator: 3, worker: 4, client: 1 }
training:
  model: bowl
  dimensions: 8
  rounds: 4
  quorum: 50%
  secureAggregation: { protocol: secagg, stepTimeout: 1s }
  privacy: { mechanism: dp-fedavg, epsilon: 1000, noiseMultiplier: 0.5 }
network: { profile: wan }
disk: { save: 30ms }
chaos:
  until: 8s
  atOnce: { bootstrap: 1, aggregator: 1, worker: all }
  dead: { aggregator: 1, worker: 1 }
  kinds: [kill, powerOff, pause, slow, partition, gate, link, disk, tornWrites, clock, compute]
  at: [sum-step-begun, budget-charged, sum-unmasked]
  recovery: 2s
limits: { virtualTime: 4m }
expect:
  - sometimes: a sum was unmasked although workers dropped out
  - sometimes: a leader was elected again
  - sometimes: round-skipped
  - eventually: training finished
