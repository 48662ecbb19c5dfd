# yaml-language-server: $schema=../../scenario.schema.json
name: first-market-rules
about: Tries a market that was founded under rules 1 against an auditor who saves the cost of checking.
nodes: { marketplace: 1 }
ledger: { market: { rules: 1, auditRateBps: 10000 } }
market:
  jobs: 4
  # Checking a step costs half as much as training it. The dearer a check is, the more a lazy auditor saves.
  checkCost: 50%
  strategies: { auditors: { lazy-verifier: 1 } }
limits: { virtualTime: 6000s }
expect:
  - always: every honest worker is paid
  - sometimes: a job was settled
