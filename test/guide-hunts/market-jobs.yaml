name: market-jobs
about: >-
  systems/market/first-job.md and jobs.md: the market of `chain init --market --validators 1`. Three requesters post
  jobs, and two of them may leave for good.
nodes: { validator: 1, requester: 3, provider: 1, auditor: 3 }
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
disk: { save: 50ms }
operate:
  - { at: 1s, node: { requester: all }, name: market.post, input: { table: fruit, layers: [2], steps: 2, queue: true } }
  - { at: 3s, node: { requester: all }, name: market.post, input: { table: fruit, layers: [3], steps: 2, queue: true } }
  - { at: 5s, node: { requester: all }, name: market.post, input: { table: fruit, layers: [4], steps: 2, queue: true } }
  - { at: 7s, node: { requester: all }, name: market.post, input: { table: fruit, layers: [5], steps: 2, queue: true } }
  - { at: 9s, node: { requester: all }, name: market.post, input: { table: fruit, layers: [6], steps: 2, queue: true } }
  - { at: 11s, node: { requester: all }, name: market.post, input: { table: fruit, layers: [7], steps: 2, queue: true } }
  - { at: 41s, node: { requester: all }, name: market.post, input: { table: fruit, layers: [8], steps: 2, queue: true } }
chaos:
  until: 40s
  strikes: 20..80
  atOnce: { validator: all, requester: all, provider: all, auditor: all }
  dead: { requester: 2 }
finally: { settle: 270s }
expect:
  - eventually: recovers
  - eventually: every job of a present requester is settled
