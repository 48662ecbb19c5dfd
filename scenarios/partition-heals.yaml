# yaml-language-server: $schema=../scenario.schema.json
name: partition-heals
about: Two aggregators and some workers are cut off from everybody else, and come back. Only the three go on meanwhile.
nodes: { bootstrap: 3, aggregator: 5, worker: 20, client: 2 }
training: { dataset: digits, model: mlp, rounds: 26 }
network: { profile: wan, loss: 0.5% }
faults:
  - { id: cut, at: round 3 + 20ms, partition: [{ aggregator: 0..1, worker: 0..4 }, rest], for: 6s }
expect:
  - always: one model per round
  - always: committed rounds only grow
  - sometimes: an aggregator was suspected
  - sometimes: an aggregator returned
  - sometimes: a worker was suspected
  - eventually: training finished
