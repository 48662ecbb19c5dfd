name: market-jobs
about: Ten thousand surrogate jobs from draft to settlement, under the default rules of the market and all its invariants.
nodes: { marketplace: 1 }
ledger: { balance: 100000000, market: {} }
marketplace: { sponsors: 4, workers: 64, auditors: 16, speed: 40000000 }
market: { jobs: 10000, jobsPerBlock: 8, steps: 8, slots: 2 }
limits: { virtualTime: 10000s }
expect:
  - sometimes: { jobs-settled: "== 10000" }
  - always: every honest worker is paid
  - always: profit accounts agree with the balances
