name: default-market
about: A marketplace with the default rates, stakes, pay and penalties of rules 2. A job has about four leases.
nodes: { marketplace: 1 }
ledger:
  balance: 10000000
  market:
    rules: 2
    # Short deadlines keep a run short.
    offerBlocks: 4
    leaseBlocks: 8
    beaconBlocks: 4
    moveBlocks: 6
    reviewBlocks: 16
    leaveBlocks: 20
    sweepBlocks: 4
marketplace: { sponsors: 2, workers: 5, auditors: 5 }
market: { jobs: 40, jobsPerBlock: 0.125, steps: 16, worth: 2 }
limits: { virtualTime: 6000s }
expect:
  - always: every honest worker is paid
  - always: profit accounts agree with the balances
  - sometimes: a job was settled
