# yaml-language-server: $schema=../scenario.schema.json
name: lossy-links
about: Every link loses frames, those between aggregators most, and connections break. It only costs time.
nodes: { bootstrap: 3, aggregator: 5, worker: 20, client: 2 }
training: { dataset: digits, model: mlp, rounds: 10 }
network: { profile: wan, loss: 5% }
faults:
  - { id: bad-lines, at: 1s, link: { from: { aggregator: all }, to: { aggregator: all }, loss: 10%, break: 0.5% } }
expect:
  - always: one model per round
  - always: one log entry at each index
  - sometimes: the committee took a checkpoint
  - eventually: training finished
