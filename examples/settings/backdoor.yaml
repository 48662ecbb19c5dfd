# yaml-language-server: $schema=../../scenario.schema.json
name: backdoor
about: Two workers plant a backdoor. Clipping and the geometric median limit what they achieve.
nodes: { bootstrap: 1, aggregator: 1, worker: 9, client: 1 }
training:
  dataset: digits
  model: softmax
  rounds: 3
  localSteps: 10
  byzantine: 2
  preAggregate: [static-clipping]
  clippingNorm: 1
  aggregate: geometric-median
  # More steps come nearer to the true median. The bound keeps a step from dividing by 0.
  smoothingIterations: 16
  smoothing: 0.0001
wrap:
  # The trigger is a patch of 2 by 2 pixels.
  worker: { count: 2, as: backdoor, trigger: 2 }
expect:
  - atEnd: { accuracy: ">= 0.7" }
  - atEnd: { backdoorSuccess: "< 0.3" }
