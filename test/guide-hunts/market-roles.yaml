name: market-roles
about: >-
  systems/market/README.md: a market of rules 1 with the jobs of its scenario, and a second requester. A requester and
  a provider may leave for good.
nodes: { validator: 4, requester: 2, provider: 2, auditor: 3 }
simplex: { steadyBlocks: true }
ledger: { market: {} }
market: { jobs: 4, steps: 4, stepGas: 100000 }
operate:
  - { at: 11s, node: { requester: all }, name: wallet.transfer, input: { to: auditor-00, amount: 1 } }
disk: { save: 20ms }
chaos:
  until: 10s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { validator: all, requester: all, provider: all, auditor: all }
  dead: { requester: 1, provider: 1 }
finally: { settle: 2m }
expect:
  - eventually: recovers
  - eventually: every job of a present requester is settled
