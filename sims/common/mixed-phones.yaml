# What the cells of training-on-devices share. Speed and battery are scaled down, so that a small model is heavy work.
name: mixed-phones
about: Of 24 phones, 6 are plugged in, 6 lie in the sun and 6 have a metered link, each drawn on its own. Six train in a round.
nodes: { bootstrap: 1, aggregator: 1, worker: 24, client: 1 }
training:
  model: softmax
  rounds: 20
  partition: dirichlet
  alpha: 0.3
  localEpochs: 1
  roundTimeout: off
  heartbeatEvery: 10s
  selection: { workers: 6 }
membership: { announceEvery: 1m }
network: { profile: wan }
devices:
  - { nodes: { worker: all }, profile: phone, speed: 2 MFLOP/s, battery: 2000, charge: { least: 5%, most: 100% } }
  - { nodes: { worker: 6 }, plugged: true }
  - { nodes: { worker: 6 }, ambient: 45 }
  - { nodes: { worker: 6 }, metered: true }
expect:
  - sometimes: workers were selected
  - eventually: training finished
