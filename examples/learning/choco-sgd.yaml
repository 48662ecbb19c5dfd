name: choco-sgd
about: Six peers on a ring send a tenth of the coordinates, while some of them crash or straggle.
roles: { sharer: ./choco-sgd.ts }
nodes: { sharer: 6 }
training:
  dataset: digits
  model: softmax
  rounds: 12
  localSteps: 10
  momentum: 0
  rate: 0.05
  # The next difference already has all that the last one has left out, so no residual is needed.
  compression: { name: top-k, keep: 10%, errorFeedback: false }
# Each seed draws other faults within these bounds.
chaos: { until: 4s, atOnce: { sharer: 2 }, kinds: [kill, pause, partition], lasting: 100ms..2s }
expect:
  - always: each copy of a peer's model equals the peer's own
  - sometimes: copied
  - atEnd: { accuracy: ">= 0.6" } # Of one peer, which faults may have cut off. A guess scores 0.1.
