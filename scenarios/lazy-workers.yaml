# yaml-language-server: $schema=../scenario.schema.json
name: lazy-workers
about: >-
  Three requesters each pay for a softmax model of the digits. Two of four providers skip half of their steps. Auditors find the false
  segment, the ledger referees one step of it, and honest providers finish the jobs.
nodes: { validator: 4, requester: 3, provider: 4, auditor: 3 }
simplex: { steadyBlocks: true }
chain: { statusEvery: 500ms }
network: { profile: lan }
ledger:
  market: { auditRateBps: 2500, segments: 4, samples: 4, stakeBps: 60000, gasPerUnit: 100000, leaseBlocks: 20, newcomerSpeed: 300000 }
market:
  jobs: 3
  jobsPerBlock: 3
  kind: softmax
  steps: 128
  workerStake: 100000
  strategies: { workers: { lazy: 2 } }
  tactics: { skip: 50%, patient: false } # they cheat during their probation, in which every lease is audited
requesters: { batch: 32, rate: 0.05 }
limits: { virtualTime: 16s }
expect:
  - always: every honest worker is paid
  - always: no cheater profits
  - always: profit accounts agree with the balances
  - sometimes: an error was planted
  - sometimes: the referee ran a step
  - sometimes: a worker was refuted
  - sometimes: a job passed to another lease
  - eventually: every job of the requesters is settled
  - atEnd: { jobAccuracy: ">= 0.80" }
