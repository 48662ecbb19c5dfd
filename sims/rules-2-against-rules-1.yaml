name: rules-2-against-rules-1
about: >-
  What the market's rules 2 change, with rules 1 as the control. Of five workers one skips its steps. Of five auditors one confirms
  all work, and one copies. Under rules 2 a sponsor rechecks a quarter of its leases by default.
  A short job has about four leases, and a long one twenty.
scenario: common/default-market.yaml
set:
  market.strategies: { workers: { lazy: 1 }, auditors: { lazy-verifier: 1, front-runner: 1 } }
axes:
  rules:
    title: rules
    values:
      - { label: rules 1, set: { ledger.market.rules: 1 } }
      - { label: rules 2 without rechecks, set: { ledger.market.rules: 2, market.recheck: 0% } }
      - { label: rules 2, set: { ledger.market.rules: 2 } }
  jobs:
    title: jobs
    values:
      - { label: 160 short, set: { market.jobs: 160 } }
      - { label: 8 long, set: { market.jobs: 8, market.steps: 80 } }
seeds: 1..20
measures:
  - { measure: profit-honest-auditor, as: honest }
  - { measure: profit-lazy-verifier-auditor, as: lazy-verifier }
  - { measure: profit-front-runner-auditor, as: front-runner }
  - { measure: profit-honest-sponsor, as: sponsor }
  - false-leases-paid
  - jobs-spoiled
  - jobs-saved
contrasts:
  - { as: lazy-verifier-gain, of: lazy-verifier, minus: honest }
  - { as: front-runner-gain, of: front-runner, minus: honest }
  - { as: more-jobs-spoiled, of: jobs-spoiled, baseline: { rules: rules 1 } }
charts:
  - { chart: study-bars, title: What a lazy verifier gains over an honest auditor, x: rules, y: lazy-verifier-gain, colour: jobs }
  - { chart: study-bars, title: Models with false work in them, x: rules, y: jobs-spoiled, colour: jobs }
small:
  axes: { jobs: [8 long] }
  seeds: 1
