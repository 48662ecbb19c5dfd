# yaml-language-server: $schema=../scenario.schema.json
name: dispute-storm
about: >-
  Both requesters and two of three auditors dispute every lease without cause, and a provider restarts in the middle of a dispute. The
  referee upholds the work each time, the challengers lose their deposits, and the workers are paid.
nodes: { validator: 4, requester: 2, provider: 2, auditor: 3 }
simplex: { steadyBlocks: true }
chain: { statusEvery: 500ms }
network: { profile: lan }
ledger:
  market: { auditRateBps: 10000, segments: 2, samples: 2, panel: 3, stakeBps: 40000, gasPerUnit: 100000 }
market:
  jobs: 2
  jobsPerBlock: 2
  steps: 8
  stepGas: 100000
  strategies: { sponsors: { griefing: 2 }, auditors: { griefing: 2 } }
faults:
  - { id: defender-restarts, at: { observe: dispute-narrowed }, kill: { id: provider-00 }, restart: 500ms }
limits: { virtualTime: 12s }
expect:
  - always: every honest worker is paid
  - always: profit accounts agree with the balances
  - sometimes: the referee ran a step
  - sometimes: a challenger lost its dispute
  - eventually: every job of the requesters is settled
