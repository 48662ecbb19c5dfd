name: chain-training
about: >-
  systems/chain/README.md: a sponsor pays three contributors, of which two may leave for good.
nodes: { validator: 4, sponsor: 1, contributor: 3, light-client: 1 }
simplex: { delta: 1s, emptyBlockAfter: 500ms }
chainTraining: { model: bowl, dimensions: 8, rounds: 4 }
disk: { save: 100ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { validator: all, sponsor: all, contributor: all, light-client: all }
  dead: { contributor: 2 }
finally: { settle: 40s }
expect:
  - eventually: recovers
    with: { progress: { validator: block-finalized } }
  - eventually: a light client verifies the last model
