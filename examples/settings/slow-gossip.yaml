# yaml-language-server: $schema=../../scenario.schema.json
name: slow-gossip
about: Gossip with strongly compressed models, in which a node moves only a part of the way towards its neighbours.
nodes: { gossip-learner: 4 }
gossip-averaging:
  dataset: digits
  model: softmax
  rounds: 6
  localSteps: 5
  compression: { name: top-k, keep: 10% }
  mixing: 0.3
network: { latency: { constant: 20ms } }
expect:
  - sometimes: round-finished
