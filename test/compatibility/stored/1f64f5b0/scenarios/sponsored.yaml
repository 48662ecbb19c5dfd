name: sponsored
about: A sponsor pays for two rounds, and a light client follows.
draws: 2
nodes: { validator: 1, sponsor: 1, contributor: 1, light-client: 1 }
chainTraining: { model: bowl, dimensions: 4, rounds: 2 }
limits: { virtualTime: 15s }
expect:
  - sometimes: a job finished
