name: buffered-sites
about: >-
  The private sites of systems/asynchronous/README.md.
draws: 4
nodes: { parameter-server: 1, async-worker: 4 }
asynchronous:
  dataset: sites
  label: outcome
  sites:
    folder: ../../scenarios/data/hospitals
    classes: [well, ill]
    columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } }
  model: softmax
  rounds: 12
  localSteps: 2
  buffer: 2
  evaluateEvery: 3
  compression: int8
  privacy: { mechanism: dp-sgd, epsilon: 4, samplingRate: 50% }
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
