# yaml-language-server: $schema=../scenario.schema.json
name: byzantine-neighbour
about: >-
  Eight nodes average by gossip, each with four neighbours. One sends its negated model, ten times as large, and another is killed for a
  while. The median keeps the forgery out, and the killed node catches up. With `--set gossip-averaging.aggregate=mean` no node learns.
nodes: { gossip-learner: 8 }
gossip-averaging:
  { model: bowl, dimensions: 64, rounds: 30, localSteps: 2, evaluateEvery: 15, neighbours: 4, aggregate: median, byzantine: 1, wait: 500ms }
network: { profile: wan }
wrap:
  gossip-learner: { ids: [gossip-learner-04], as: negated-model }
faults:
  - { id: node-dies, at: round 4, kill: { gossip-learner: 3..3 }, restart: 1200ms }
expect:
  - sometimes: a node went on without a late neighbour
  - sometimes: a node caught up with its neighbours
  - atEnd: { accuracy: ">= 0.90" }
