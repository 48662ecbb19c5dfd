name: invited-buffered
about: >-
  A parameter server invites three hospitals to private FedBuff. A fourth joins in mid-training, one is removed, and
  the rest train a second model from the same budgets. The patients are made up.
nodes: { parameter-server: 1, async-worker: 4 }
invite: async-worker
asynchronous:
  dataset: sites
  label: outcome
  sites:
    folder: four-sites
    classes: [well, ill]
    columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } }
  model: softmax
  rounds: 12
  localSteps: 2
  rate: 0.05
  privacy: { mechanism: dp-sgd, epsilon: 8, noiseMultiplier: 3.5, samplingRate: 50% }
  siteMetrics: local
  buffer: 2
network: { latency: 40ms }
disk: { save: 100ms }
operate:
  - { id: invite, at: round 1, node: parameter-server-00, name: roster.invite, input: { role: async-worker } }
  - { id: remove, at: round 8, node: parameter-server-00, name: roster.remove, input: { node: async-worker-01 } }
  - { id: submit, node: parameter-server-00, name: training.submit, input: { set: [name=second, asynchronous.rounds=2] } }
chaos:
  until: 30s
  strikes: 2..12
  kinds: [kill, powerOff, pause, partition, link, disk]
  atOnce: { parameter-server: 1, async-worker: all }
  at: [roster-adopted, queue-changed, budget-charged, model-received]
limits: { virtualTime: 60m }
expect:
  - always: a training runs once
  - always: no budget is spent twice
  - always: repeated work is the same release, or charged again
  - eventually: every site has the model
  - eventually: the last buffer was applied
