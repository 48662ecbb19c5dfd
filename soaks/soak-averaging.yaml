# yaml-language-server: $schema=../scenario.schema.json
name: soak-averaging
about: Three nodes average their models by gossip. A delay on their links sets the pace.
draws: 2
nodes: { gossip-learner: 3 }
gossip-averaging: { model: bowl, dimensions: 2000, rounds: 1000000, localSteps: 2, neighbours: 2, wait: 10s }
faults:
  - { id: pace, at: 0s, link: { from: { gossip-learner: all }, to: { gossip-learner: all }, delay: 4s } }
expect:
  - sometimes: round-finished
