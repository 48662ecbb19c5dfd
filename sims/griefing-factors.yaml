# Findings: Dropping leases and disputing without cause cost the attacker more than they cost the honest in sum. A
# silent sponsor, however, keeps the workers' stakes locked, and costs honest participants about eight times what it
# loses.
name: griefing-factors
about: >-
  What a griefer costs the honest participants of the market for each token that it loses itself. The baseline is the same run in which
  the griefer is honest.
scenario: ../scenarios/marketplace.yaml
set:
  market.strategies: { workers: { lazy: 0, colluding: 0, hoarding: 0, sybil: 0 }, auditors: { colluding: 0 } }
  marketplace.sponsors: 4
  # The draws of audits would drown the effect, so all leases are audited, at a cost of work that leaves a profit.
  # The findings are those of the first rules.
  ledger.market: { rules: 1, auditRateBps: 10000, auditPayBps: 3000 }
  market.cost: 120
  expect:
    - always: every honest worker is paid
    - always: profit accounts agree with the balances
    - sometimes: a job was settled
axes:
  attack:
    title: attack
    values:
      - { label: worker drops, set: { market.strategies.workers.griefing: 1 } }
      - { label: auditor disputes, set: { market.strategies.auditors.griefing: 1 } }
      - { label: sponsor disputes, set: { market.strategies.sponsors.griefing: 1 } }
      - { label: sponsor is silent, set: { market.strategies.sponsors.silent: 1 } }
  run:
    values:
      - { label: control, set: { marketplace.control: true } }
      - { label: attacked, set: { marketplace.control: false } }
seeds: 1..20
measures: [profit-of-honest, profit-of-deviants, market-blocks]
contrasts:
  - { as: victims, of: profit-of-honest, baseline: { run: control } }
  - { as: attacker, of: profit-of-deviants, baseline: { run: control } }
  - { as: griefing-factor, of: profit-of-honest, over: profit-of-deviants, baseline: { run: control } }
charts:
  - { chart: study-bars, title: The victims' loss over the attacker's, x: attack, y: griefing-factor }
small:
  set: { market.jobs: 24 }
  axes: { attack: [worker drops, sponsor disputes] }
  seeds: 1..2
