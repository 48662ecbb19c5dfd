# yaml-language-server: $schema=../scenario.schema.json
name: sybil-flood
about: >-
  Two lazy workers join with four identities each. Every admission makes the next ticket harder, every new identity is audited, and each one
  that cheats loses its stake. The honest workers are paid.
nodes: { validator: 4, requester: 3, provider: 10, auditor: 2 }
simplex: { steadyBlocks: true }
chain: { statusEvery: 500ms }
network: { profile: lan }
ledger:
  market:
    { auditRateBps: 2500, segments: 2, samples: 2, stakeBps: 60000, gasPerUnit: 100000, beaconMembers: 2, workerStakeMin: 500,
      failuresMax: 16, ticketTries: 4, admissionBlocks: 10, admissionHalfLife: 25 }
market:
  jobs: 3
  jobsPerBlock: 3
  steps: 2
  stepGas: 100000
  workerStake: 4800
  strategies: { workers: { sybil: 8 } }
  tactics: { identities: 4, patient: false }
limits: { virtualTime: 17s }
expect:
  - always: every honest worker is paid
  - always: no cheater profits
  - always: profit accounts agree with the balances
  - sometimes: a ticket was four times as hard as the first
  - sometimes: a worker was refuted
  - eventually: every job of the requesters is settled
