# yaml-language-server: $schema=../scenario.schema.json
name: silent-client
about: >-
  One requester dies while its first lease runs, and the other never approves a result. The workers claim their pay when each review is
  overdue, and hand the models on among themselves. Both escrows end.
nodes: { validator: 4, requester: 2, provider: 2, auditor: 3 }
simplex: { steadyBlocks: true }
chain: { statusEvery: 500ms }
network: { profile: lan }
ledger:
  market:
    { auditRateBps: 2500, segments: 4, samples: 4, stakeBps: 60000, gasPerUnit: 100000, newcomerSpeed: 80000, leaseBlocks: 20,
      offerBlocks: 12, reviewBlocks: 10, sweepBlocks: 16 }
market:
  jobs: 2
  jobsPerBlock: 2
  steps: 16
  stepGas: 100000
  lifeBlocks: 40
  strategies: { sponsors: { silent: 1 } }
faults:
  - { id: client-dies, at: { observe: lease-committed }, kill: { id: requester-00 } }
limits: { virtualTime: 14s }
expect:
  - always: every honest worker is paid
  - always: every job has ended when the run ends
  - always: profit accounts agree with the balances
  - sometimes: a party claimed an overdue job
  - sometimes: a job passed to another lease
  - eventually: a requester has the model of a settled job
