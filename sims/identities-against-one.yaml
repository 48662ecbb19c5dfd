# Findings: Splitting a stake does not help an honest worker, because each identity needs a ticket and a probation. A
# cheater loses less with four identities, but still loses.
name: identities-against-one
about: >-
  Whether a worker of the market gains by spreading one stake over several identities, if it works honestly and if it skips all steps.
  Four of sixteen workers do so.
scenario: ../scenarios/marketplace.yaml
set:
  ledger.market.rules: 1 # The findings are those of the first rules.
  market.strategies: { workers: { lazy: 0, colluding: 0, hoarding: 0, sybil: 4 }, auditors: { colluding: 0 } }
  # Each of four identities can still stake a whole job.
  market.slots: 4
  expect:
    - always: every honest worker is paid
    - always: profit accounts agree with the balances
    - sometimes: a job was settled
axes:
  skip: { title: skipped steps, path: market.tactics.skip, values: [0%, 100%] }
  identities: { title: identities, path: market.tactics.identities, values: [1, 2, 4] }
seeds: 1..20
measures:
  - { measure: profit-sybil-worker, as: sybil }
  - { measure: profit-honest-worker, as: honest }
contrasts:
  - { as: gain-over-one, of: sybil, baseline: { identities: 1 } }
  - { as: ratio-to-one, of: sybil, baseline: { identities: 1 }, relative: true }
charts:
  - { chart: study-lines, title: The gain of several identities over one, x: identities, y: gain-over-one, colour: skip }
small:
  set: { market.jobs: 24 }
  axes: { identities: [1, 4] }
  seeds: 1..2
