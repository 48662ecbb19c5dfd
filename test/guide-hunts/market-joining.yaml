name: market-joining
about: >-
  systems/market/first-job.md: the market of `chain init --market`. A stranger joins as a provider, and the first
  provider leaves. An auditor may die.
nodes: { validator: 4, requester: 1, provider: 2, auditor: 3 }
simplex: { delta: 1s, emptyBlockAfter: 500ms, steadyBlocks: true }
chain: { keepBlocks: 2048 }
ledger:
  open: true
  unbondingBlocks: 10000000
  balance: 10000000
  market:
    rules: 4
    offerBlocks: 60
    leaseBlocks: 120
    beaconBlocks: 60
    moveBlocks: 120
    reviewBlocks: 120
    sweepBlocks: 120
    leaveBlocks: 240
market: { jobs: 0, workerStake: 1000000 }
requesters:
  tables: { fruit: { dataset: 'csv:market-fruit.csv', label: kind } }
operate:
  - { at: 1s, name: market.post, input: { table: fruit, layers: [], steps: 2, queue: true } }
  - { at: 6s, node: requester-00, name: wallet.transfer, input: { to: provider-01, amount: 1001000 } }
  - { at: 10s, node: provider-00, name: market.leave }
  - { at: 21s, node: requester-00, name: wallet.transfer, input: { to: provider-01, amount: 1001000 }, timeout: 30s }
  - { name: market.post, input: { table: fruit, layers: [2], steps: 2, queue: true } }
faults:
  - { id: stranger, at: 5s, join: { id: provider-01 }, roster: true }
disk: { save: 100ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { validator: all, requester: all, provider: all, auditor: all }
  dead: { auditor: 1 }
finally: { settle: 3m }
expect:
  - eventually: recovers
  - eventually: every job of a present requester is settled
