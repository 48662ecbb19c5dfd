name: three-sites
about: >-
  Three sites with the default masks and quorum, of which one is lost, as in learning/secure-aggregation.md.
nodes: { bootstrap: 1, aggregator: 1, worker: 3, client: 1 }
training:
  dataset: sites
  label: outcome
  sites:
    folder: four-sites
    classes: [well, ill]
    columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } }
  model: softmax
  rounds: 4
network: { profile: wan, latency: 150ms }
disk: { save: 100ms }
faults: [{ id: lost, at: round 2, kill: { id: worker-02 } }]
chaos:
  until: 30s
  strikes: 4..16
  lasting: 100ms..6s
  kinds: [kill, partition, disk]
  atOnce: { bootstrap: all, aggregator: all, worker: all, client: all }
  at: [round-opened, sum-step-begun, update-sent, round-closed]
limits: { virtualTime: 10m }
expect:
  - eventually: training finished
