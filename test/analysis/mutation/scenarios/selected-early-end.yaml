# yaml-language-server: $schema=../../../../scenario.schema.json
name: mutation-selected-early-end
about: Rounds without a time-out select by utility, until the patience is over.
nodes: { bootstrap: 1, aggregator: 1, worker: 4, client: 1 }
training:
  model: bowl
  dimensions: 8
  rounds: 6
  roundTimeout: off
  selection: { workers: 2, by: oort }
  earlyStopping: { patience: 2, minDelta: 1000 }
network: { profile: lan }
expect:
  - sometimes: training finished early
  - eventually: training finished
limits: { virtualTime: 30s }
