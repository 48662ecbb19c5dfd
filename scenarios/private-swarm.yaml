# yaml-language-server: $schema=../scenario.schema.json
name: private-swarm
about: >-
  Four hospitals train on made-up patients by DP-SGD, without a server. One is killed after it has sent an update, and
  pays for what it repeats. Each gets the model.
nodes: { swarm-peer: 4 }
swarm:
  dataset: sites
  label: outcome
  sites:
    folder: data/hospitals
    classes: [well, ill]
    columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } }
  model: softmax
  rounds: 6
  localSteps: 4
  rate: 0.05
  minGroup: 3
  privacy: { mechanism: dp-sgd, epsilon: 4, noiseMultiplier: 3.5, samplingRate: 50% }
  siteMetrics: local
network: { profile: wan }
disk: { save: 100ms }
faults:
  - { id: crash, at: { observe: update-released }, kill: { id: swarm-peer-00 }, restart: 1s }
chaos:
  until: 15s
  strikes: 2..16
  lasting: 100ms..8s
  kinds: [kill, powerOff, pause, slow, partition, link, disk, tornWrites, compute]
  atOnce: { swarm-peer: all }
  at: [budget-charged, update-released, all-reduce-ended, swarm-stepped]
limits: { virtualTime: 30m }
expect:
  - always: repeated work is the same release, or charged again
  - always: peers finish with one state
  - sometimes: swarm-stepped
  - eventually: every site has the model
