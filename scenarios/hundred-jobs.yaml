# yaml-language-server: $schema=../scenario.schema.json
name: hundred-jobs
about: >-
  Five requesters post a hundred small softmax jobs of two leases each. Five of fifteen providers are killed, and five cheat once their
  probation is over. Half of the leases are audited, so some false ones are paid. But a
  cheater's first audit takes more than it has gained, and its work in open jobs is redone.
nodes: { validator: 4, requester: 5, provider: 15, auditor: 6 }
simplex: { steadyBlocks: true }
chain: { statusEvery: 500ms }
network: { profile: lan }
device: { speed: 20 MFLOP/s }
ledger:
  market:
    { auditRateBps: 5000, probationLeases: 1, segments: 4, samples: 4, stakeBps: 200000, gasPerUnit: 100000, offerBlocks: 20,
      leaseBlocks: 40, moveBlocks: 30, reviewBlocks: 45 }
market:
  jobs: 100
  jobsPerBlock: 2
  kind: softmax
  steps: 16
  workerStake: 20000 # covers eight steps
  strategies: { workers: { lazy: 5 } }
requesters: { batch: 8, rate: 0.03, inFlight: 4 }
faults: # at different moments of a lease
  - { id: first, at: { observe: training-begun, where: { provider: provider-00 } }, kill: { id: provider-00 } }
  - { id: second, at: { observe: training-begun, where: { provider: provider-01 }, after: 300ms }, kill: { id: provider-01 } }
  - { id: third, at: { observe: training-begun, where: { provider: provider-02 }, after: 500ms }, kill: { id: provider-02 } }
  - { id: fourth, at: { observe: training-begun, where: { provider: provider-03, lease: 2 } }, kill: { id: provider-03 } }
  - { id: fifth, at: { observe: training-begun, where: { provider: provider-04, lease: 2 }, after: 700ms }, kill: { id: provider-04 } }
limits: { virtualTime: 100s }
expect:
  - always: every honest worker is paid
  - always: no cheater profits
  - always: profit accounts agree with the balances
  - always: every job has ended when the run ends
  - sometimes: a worker fell silent
  - sometimes: a worker was refuted
  - eventually: every job of the requesters is settled
