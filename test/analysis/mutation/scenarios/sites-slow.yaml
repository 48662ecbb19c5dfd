# yaml-language-server: $schema=../../../../scenario.schema.json
name: mutation-sites-slow
about: One site computes for longer than a time-out, and is waited for because it says so.
nodes: { bootstrap: 1, aggregator: 3, worker: 3, client: 1 }
training:
  dataset: sites
  sites: { columns: { age: { mean: 50, deviation: 10 } }, classes: [well, ill] }
  label: outcome
  quorum: 50%
  model: mlp
  hidden: 256
  localEpochs: 200
  rounds: 2
faults:
  - { id: slow, at: 0s, slow: { nodes: { id: worker-00 }, factor: 400 } }
expect:
  - always: { attendance: '>= 3' }
  - eventually: { accuracy: '>= 0.7' }
  - eventually: every site has the model
limits: { virtualTime: 10m, stalledAfter: off }
