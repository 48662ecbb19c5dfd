# yaml-language-server: $schema=../scenario.schema.json
name: price-shock
about: >-
  Six requesters post twelve jobs at once, and each job fills a block. The base fee rises above their limit, so they wait until it has
  fallen. Running leases do not notice, and every job settles.
nodes: { validator: 4, requester: 6, provider: 2, auditor: 2 }
simplex: { steadyBlocks: true }
chain: { statusEvery: 500ms }
network: { profile: lan }
ledger:
  market:
    { auditRateBps: 2500, segments: 2, samples: 2, stakeBps: 60000, gasPerUnit: 100000, beaconMembers: 2, baseFee: 16, unitsTarget: 4 }
market:
  jobs: 1
  surge: { jobs: 11, at: 5, blocks: 1 }
  steps: 8
  stepGas: 100000
  baseFeeMax: 22
  slots: 4
limits: { virtualTime: 12s }
expect:
  - always: every honest worker is paid
  - always: profit accounts agree with the balances
  - sometimes: the base fee moved
  - sometimes: a requester waited for a lower base fee
  - eventually: every job of the requesters is settled
