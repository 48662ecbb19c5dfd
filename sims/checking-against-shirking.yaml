# Findings: An auditor that confirms without checking is punished only if cheaters reveal false work. One that copies
# gains in every setting studied.
name: checking-against-shirking
about: >-
  Whether an auditor of the market gains by not checking, by how many of sixteen workers are lazy. Of eight auditors, one confirms all
  work, and one copies and outbids the others' findings.
scenario: ../scenarios/marketplace.yaml
set:
  ledger.market.rules: 1 # The findings are those of the first rules.
  market.strategies: { workers: { colluding: 0, hoarding: 0, sybil: 0 }, auditors: { colluding: 0, lazy-verifier: 1, front-runner: 1 } }
  expect:
    - always: every honest worker is paid
    - always: profit accounts agree with the balances
    - sometimes: a job was settled
axes:
  cheaters:
    title: when its false segment is drawn, a worker
    values:
      - { label: reveals, set: { market.tactics.cautious: false } }
      - { label: falls silent, set: { market.tactics.cautious: true } }
  lazy: { title: lazy workers, path: market.strategies.workers.lazy, values: [0, 4, 12] }
seeds: 1..20
measures:
  - { measure: profit-honest-auditor, as: honest }
  - { measure: profit-lazy-verifier-auditor, as: lazy-verifier }
  - { measure: profit-front-runner-auditor, as: front-runner }
contrasts:
  - { as: lazy-verifier-gain, of: lazy-verifier, minus: honest }
  - { as: front-runner-gain, of: front-runner, minus: honest }
charts:
  - { chart: study-lines, title: What a lazy verifier gains over an honest auditor, x: lazy, y: lazy-verifier-gain, colour: cheaters }
  - { chart: study-lines, title: What a front-runner gains over an honest auditor, x: lazy, y: front-runner-gain, colour: cheaters }
small:
  set: { market.jobs: 24 }
  axes: { cheaters: [reveals], lazy: [0, 12] }
  seeds: 1..2
