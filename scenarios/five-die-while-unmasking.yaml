# yaml-language-server: $schema=../scenario.schema.json
name: five-die-while-unmasking
about: >-
  Forty workers mask their updates, and five die just as they are asked for their shares. The others unmask the sum of all forty,
  and the training goes on.
nodes: { bootstrap: 1, aggregator: 3, worker: 40, client: 1 }
training:
  model: softmax
  rounds: 4
  secureAggregation: { protocol: secagg }
network: { profile: wan }
faults:
  - { id: five-die, at: { observe: sum-step-begun, where: { round: 2, step: unmask } }, kill: { worker: 5 } }
expect:
  - always: no aggregator gets both kinds of shares of one worker
  - sometimes: a sum was unmasked although workers dropped out
  - atEnd: { accuracy: ">= 0.7" }
  - eventually: training finished
