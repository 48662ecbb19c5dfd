# yaml-language-server: $schema=../../scenario.schema.json
name: soak-averaging
about: >-
  Three nodes average their models by gossip. A node that is cut off waits for no message, so failing tasks set the pace:
  each is tried again after a part of `wait`.
nodes: { gossip-learner: 3 }
gossip-averaging: { model: bowl, dimensions: 2000, rounds: 1000000, localSteps: 2, neighbours: 2, wait: 20s }
faults:
  - { id: pace, at: 0s, compute: { nodes: { gossip-learner: all }, fail: 30% } }
expect:
  - sometimes: round-finished
