# Findings: Cheating is shown to pay only where the formula of deterrence predicts it, and a network refuses those
# parameters. At 75 % audits honest work becomes a loss, and no check of the scenario warns of that.
name: honesty-against-cheating
about: >-
  Where honest training pays in the market, by stake, audit rate, decay of reputation and share of cheaters. The cheaters are lazy,
  colluding, hoarding and Sybil workers in equal parts, and one, two or three of eight auditors are in the ring.
scenario: ../scenarios/marketplace.yaml
set:
  ledger.market.rules: 1 # The findings are those of the first rules, which have no planted errors.
  ledger.market.allowProfitableCheating: true
  # A cheater may be too short of offers to get past its probation.
  expect:
    - always: every honest worker is paid
    - always: profit accounts agree with the balances
    - sometimes: a job was settled
axes:
  cheaters:
    title: cheaters
    values:
      - label: 25%
        set: { market.strategies: { workers: { lazy: 1, colluding: 1, hoarding: 1, sybil: 1 }, auditors: { colluding: 1 } } }
      - label: 50%
        set: { market.strategies: { workers: { lazy: 2, colluding: 2, hoarding: 2, sybil: 2 }, auditors: { colluding: 2 } } }
      - label: 75%
        set: { market.strategies: { workers: { lazy: 3, colluding: 3, hoarding: 3, sybil: 3 }, auditors: { colluding: 3 } } }
  decay: { title: reputationDecay, path: ledger.reputationDecay, values: [0, 5, 15] }
  stake: { title: stakeBps, path: ledger.market.stakeBps, values: [10000, 50000, 250000] }
  audits: { title: auditRateBps, path: ledger.market.auditRateBps, values: [500, 2500, 7500] }
seeds: 1..20
measures:
  - { measure: profit-honest-worker, as: honest }
  - { measure: profit-lazy-worker, as: lazy }
  - { measure: profit-colluding-worker, as: colluding }
  - { measure: profit-hoarding-worker, as: hoarding }
  - { measure: profit-sybil-worker, as: sybil }
  - false-leases-paid
  - cheating-predicted
  - cheating-bound
contrasts:
  - { as: best-response-gain, of: [lazy, colluding, hoarding, sybil], minus: honest }
sensitivity: [best-response-gain, honest, false-leases-paid]
charts:
  - chart: study-regions
    title: Where honesty does not pay
    x: audits
    y: stake
    regions:
      - { label: cheating pays more, of: best-response-gain, above: 0 }
      - { label: honest work is a loss, of: honest, below: 0 }
    otherwise: honesty pays
    marks:
      - { label: where the formula predicts that cheating pays, of: cheating-predicted, above: 0 }
      - { label: parameters that a network refuses, of: cheating-bound, above: 0 }
  - chart: study-regions
    title: Where honest work is a loss
    x: audits
    y: stake
    regions: [{ label: a loss, of: honest, below: 0 }]
    otherwise: a profit
small:
  set: { market.jobs: 40 }
  axes: { cheaters: [25%], decay: [5], stake: [10000, 250000], audits: [500, 7500] }
  seeds: 1..2
