# yaml-language-server: $schema=../../scenario.schema.json
name: personal-layers
about: Workers with unequal data keep their own last layer, and report how well it serves them.
nodes: { bootstrap: 1, aggregator: 1, worker: 4, client: 1 }
training:
  dataset: digits
  # A tenth of the samples is divided at random, and the rest by label.
  partition: similarity
  gamma: 0.1
  model: mlp
  hidden: 16
  rounds: 3
  localSteps: 10
  personal: [layer2]
  # The shared model gets the average of the personal layers, so that a new worker has a start.
  averagePersonal: true
  clientMetrics: true
  serverRateSchedule: cosine
expect:
  - eventually: training finished
