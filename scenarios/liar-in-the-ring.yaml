# yaml-language-server: $schema=../scenario.schema.json
name: liar-in-the-ring
about: >-
  Five peers average round a ring, and one of them negates every mean that passes through it. The cross-check finds the corrupt
  parts, the peers reduce them by the trimmed mean, and the model learns. With swarm.crossCheck=false it does not.
nodes: { swarm-peer: 5 }
swarm:
  dataset: digits
  model: softmax
  rounds: 8
  localSteps: 10
  rate: 0.04
  topology: ring
  aggregate: trimmed-mean
  byzantine: 1
network: { profile: wan }
wrap:
  swarm-peer: { count: 1, as: corrupt-parts }
expect:
  - atEnd: { accuracy: ">= 0.75" }
  - eventually: the swarm finished
  - sometimes: a part failed the cross-check
