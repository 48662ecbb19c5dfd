# yaml-language-server: $schema=../scenario.schema.json
name: silent-reducer
about: >-
  Six peers average in a butterfly, with parts by bandwidth. One of them contributes to every part, but never sends the result of
  its own. The others lose that part, keep the rest, and the model learns.
nodes: { swarm-peer: 6 }
swarm:
  dataset: digits
  model: softmax
  rounds: 8
  localSteps: 10
  rate: 0.04
  topology: butterfly
  bandwidth: [20 Mbit/s, 10 Mbit/s]
network: { profile: wan }
wrap:
  swarm-peer: { count: 1, as: silent-reducer }
expect:
  - sometimes: a part was lost
  - always: no part of an honest reducer is lost
  - always: peers finish with one state
  - eventually: the swarm finished
  - atEnd: { accuracy: ">= 0.75" }
