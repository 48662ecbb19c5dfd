name: restored-sites
about: >-
  Sites come back from backups during three private trainings, as in learning/privacy.md. Such a site declines until its
  owner accepts the backup, so the coordinator stops what still waits for it.
nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 4 }
invite: worker
training:
  dataset: sites
  label: outcome
  sites:
    folder: four-sites
    classes: [well, ill]
    columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } }
  model: softmax
  rounds: 3
  quorum: 50%
  siteMetrics: local
  privacy: { mechanism: dp-sgd, epsilon: 8, noiseMultiplier: 7, samplingRate: 50% }
network: { latency: 40ms }
disk: { save: 30ms }
operate:
  - { at: 3s, node: client-00, name: roster.invite, input: { role: worker } }
  - { at: 5s, node: client-00, name: training.submit, input: { set: [name=second] } }
  - { at: 9s, node: client-00, name: roster.remove, input: { node: worker-01 } }
  - { at: 12s, node: client-00, name: training.submit, input: { set: [name=third] } }
  - { at: 45s, node: client-00, name: training.stop, input: { number: 1, force: true } }
  - { at: 60s, node: client-00, name: training.stop, input: { number: 2, force: true } }
  - { at: 75s, node: client-00, name: training.stop, input: { number: 3, force: true } }
chaos:
  until: 20s
  strikes: 6..24
  lasting: 200ms..10s
  swarm: 20%
  kinds: [restore, kill, partition, disk]
  atOnce: { client: 1, worker: 1, bootstrap: 1 }
  at: [roster-adopted, queue-changed]
limits: { virtualTime: 20m }
expect:
  - always: no budget is spent twice
  - sometimes: queue-delivered
