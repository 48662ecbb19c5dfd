# yaml-language-server: $schema=../scenario.schema.json
name: private-gossip
about: >-
  Four hospitals in a ring train on made-up patients by DP-SGD. Each seed draws other faults, and each hospital ends
  with a model.
nodes: { gossip-learner: 4 }
gossip-averaging:
  dataset: sites
  label: outcome
  sites:
    folder: data/hospitals
    classes: [well, ill]
    columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } }
  model: softmax
  rounds: 12
  localSteps: 2
  wait: 1s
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
  atOnce: { gossip-learner: all }
  at: [budget-charged, update-released, round-finished, site-evaluated, model-received]
limits: { virtualTime: 30m }
expect:
  - always: repeated work is the same release, or charged again
  - eventually: every site has the model
  - eventually: recovers
