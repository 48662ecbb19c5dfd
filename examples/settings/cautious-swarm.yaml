# yaml-language-server: $schema=../../scenario.schema.json
name: cautious-swarm
about: A swarm whose peers check each other's results, and need several witnesses before they trust a checkpoint.
nodes: { swarm-peer: 5 }
swarm:
  dataset: digits
  model: softmax
  rounds: 3
  localSteps: 5
  aggregate: median
  byzantine: 1
  # A result may lie twice the spread of the contributions from their centre.
  crossCheck: true
  crossCheckTolerance: 2
  # If the peer that reduces a part falls silent, each peer keeps its own values for that part.
  lostParts: local
shared-checkpoints: { vouchers: 3 }
expect:
  - sometimes: swarm-stepped
