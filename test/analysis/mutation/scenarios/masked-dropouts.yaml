# yaml-language-server: $schema=../../../../scenario.schema.json
name: mutation-masked-dropouts
about: Workers drop out of secure sums before they mask, while they unmask, and in such numbers that the leader must begin again.
nodes: { bootstrap: 1, aggregator: 3, worker: 6, client: 1 }
training: { model: bowl, dimensions: 8, rounds: 4, quorum: 50%, roundTimeout: 2s, suspectAt: off, secureAggregation: { stepTimeout: 500ms } }
network: { profile: wan }
faults:
  - { id: many, at: { observe: sum-step-begun, where: { round: 1, step: keys } }, kill: { worker: 3 }, restart: 4s }
  - { id: late, at: { observe: sum-step-begun, where: { round: 2, step: unmask } }, kill: worker-00, restart: 100ms }
  - { id: early, at: { observe: sum-step-begun, where: { round: 4, step: mask } }, kill: worker-01 }
expect:
  - always: { attendance: ">= 4" }
  - sometimes: sum-postponed
  - eventually: training finished
limits: { virtualTime: 40s }
