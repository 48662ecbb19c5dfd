name: chain-payments
about: >-
  systems/chain/README.md and live.md: the chain of `chain init` with three payers. One validator
  may die.
nodes: { validator: 4, light-client: 3 }
simplex: { delta: 1s, emptyBlockAfter: 500ms }
chain: { keepBlocks: 2048 }
ledger: { unbondingBlocks: 300000 }
lightClients: { transfers: { payers: 3, count: 10, every: 2s } }
disk: { save: 100ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { validator: all, light-client: all }
  dead: { validator: 1 }
finally: { settle: 30s }
expect:
  - eventually: recovers
    with: { progress: { validator: block-finalized } }
  - eventually: every transfer is confirmed
