# yaml-language-server: $schema=../../../../scenario.schema.json
name: mutation-masked-stopped
about: A client stops the training while a secure sum waits for a dead worker.
nodes: { bootstrap: 1, aggregator: 3, worker: 4, client: 1 }
training: { model: bowl, dimensions: 8, rounds: 30, quorum: 50%, secureAggregation: { stepTimeout: 60s } }
client: { stopAfterRound: 1 }
network: { profile: wan }
faults:
  - { id: death, at: { observe: sum-step-begun, where: { round: 2, step: keys } }, kill: { worker: 1 } }
expect:
  - sometimes: training was stopped
limits: { virtualTime: 15s }
