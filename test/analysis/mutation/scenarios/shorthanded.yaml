# yaml-language-server: $schema=../../../../scenario.schema.json
name: mutation-shorthanded
about: Some workers come too late for the first round, and disks of members lie or rot, so that they ask where all stand.
nodes: { bootstrap: 2, aggregator: 5, worker: 6, client: 1 }
training:
  model: bowl
  dimensions: 8
  rounds: 8
  quorum: 50%
  aggregate: centered-clipping
  byzantine: 0
  clippingRadius: 1
  joinTimeout: 3s
  roundTimeout: 3s
committee: { trustDisk: false, checkpointEvery: 1 }
network: { profile: wan, loss: 1% }
faults:
  - { id: late, at: 50ms, kill: { worker: 4..5 }, restart: 8s }
  - { id: full, at: round 3, for: 4s, disk: { nodes: { aggregator: leader }, full: true } }
chaos:
  until: 9s
  strikes: 2..6
  atOnce: { aggregator: 2 }
  aim: { aggregator: leader }
  recovery: 4s
expect:
  - always: one model per round
  - sometimes: a member restored from its peers
  - sometimes: a leader was elected again
  - eventually: training finished
limits: { virtualTime: 90s }
