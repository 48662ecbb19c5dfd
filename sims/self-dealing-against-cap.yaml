name: self-dealing-against-cap
about: >-
  What one of four equal validators gains, where audited work earns blocks, by posting empty jobs to its own worker and auditors. The
  other workers do 80 real jobs, and credit them to the other validators. A block mints 100 tokens.
scenario: ../scenarios/marketplace.yaml
set:
  market.strategies: { workers: { lazy: 0, colluding: 0, hoarding: 0, sybil: 0 }, auditors: { colluding: 0 } }
  marketplace.sponsors: 3
  market.jobsPerBlock: 0.4
  ledger: { blockReward: 100, epochBlocks: 34, market: { rules: 2 } }
  expect:
    - always: every honest worker is paid
    - always: profit accounts agree with the balances
    - sometimes: turns-shared
axes:
  cap:
    title: cap
    values:
      - { label: 1.5 times the stake, set: { ledger.turns.capBps: 15000 } }
      - { label: none, set: { ledger.turns.capBps: 10000000 } }
  jobs: { title: own jobs, path: marketplace.dealerJobs, values: [0, 20, 80, 240] }
seeds: 1..10
measures: [dealer-blocks, dealer-income, dealer-profit]
contrasts:
  - { as: gain, of: dealer-profit, baseline: { jobs: 0 } }
charts:
  - { chart: study-lines, title: The dealer's share of the blocks, x: jobs, y: dealer-blocks, colour: cap }
  - { chart: study-lines, title: Its gain over not dealing, x: jobs, y: gain, colour: cap }
small:
  set: { market.jobs: 20 }
  axes: { jobs: [0, 20] }
  seeds: 1..2
