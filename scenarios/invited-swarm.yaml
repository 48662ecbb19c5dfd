# yaml-language-server: $schema=../scenario.schema.json
name: invited-swarm
about: >-
  A hospital founds a private swarm, and invites two others. A fourth joins in mid-training, one is removed, and
  the rest train a second model from the same budgets. The patients are made up.
nodes: { swarm-peer: 4 }
invite: swarm-peer
swarm:
  dataset: sites
  label: outcome
  sites:
    folder: data/hospitals
    classes: [well, ill]
    columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } }
  model: softmax
  rounds: 12
  localSteps: 2
  rate: 0.05
  privacy: { mechanism: dp-sgd, epsilon: 8, noiseMultiplier: 3.5, samplingRate: 50% }
  siteMetrics: local
network: { latency: 40ms }
disk: { save: 100ms }
operate:
  - { id: invite, at: round 1, node: swarm-peer-00, name: roster.invite, input: { role: swarm-peer } }
  - { id: remove, at: round 8, node: swarm-peer-00, name: roster.remove, input: { node: swarm-peer-01 } }
  - { id: submit, node: swarm-peer-00, name: training.submit, input: { set: [name=second, swarm.rounds=2] } }
chaos:
  until: 30s
  strikes: 2..12
  kinds: [kill, powerOff, pause, partition, link, disk]
  atOnce: { swarm-peer: all }
  at: [roster-adopted, queue-changed, budget-charged, model-received]
limits: { virtualTime: 60m }
expect:
  - always: a training runs once
  - always: no budget is spent twice
  - always: repeated work is the same release, or charged again
  - eventually: the swarm finished
  - eventually: every site has the model
