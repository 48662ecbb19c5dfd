# yaml-language-server: $schema=../scenario.schema.json
name: private-fedbuff
about: >-
  Four hospitals train on made-up patients by DP-SGD, each at its own pace. Each seed draws other faults, and all get
  the model.
nodes: { parameter-server: 1, async-worker: 4 }
asynchronous:
  dataset: sites
  label: outcome
  sites:
    folder: data/hospitals
    classes: [well, ill]
    columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } }
  model: softmax
  rounds: 12
  localSteps: 2
  buffer: 2
  evaluateEvery: 3
  compression: int8
  # The budget has room for trainings that crashes repeat.
  privacy: { mechanism: dp-sgd, epsilon: 8, noiseMultiplier: 3, samplingRate: 50% }
  siteMetrics: local
network: { profile: wan, latency: 150ms }
disk: { save: 100ms }
chaos:
  until: 15s
  strikes: 4..24
  lasting: 100ms..8s
  kinds: [kill, powerOff, pause, slow, partition, gate, link, disk, tornWrites, clock, compute]
  atOnce: { parameter-server: all, async-worker: all }
  at: [budget-charged, update-released, round-finished, site-evaluated, model-received]
limits: { virtualTime: 30m }
expect:
  - always: repeated work is the same release, or charged again
  - eventually: every site has the model
  - eventually: recovers
