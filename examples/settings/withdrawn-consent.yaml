# yaml-language-server: $schema=../../scenario.schema.json
name: withdrawn-consent
about: A requester withdraws its consent during a job. The work until then is paid, and the job ends early.
nodes: { validator: 1, requester: 1, provider: 1, auditor: 2 }
simplex: { steadyBlocks: true }
network: { profile: lan }
ledger: { market: { auditRateBps: 10000, segments: 2, samples: 2, beaconMembers: 2, gasPerUnit: 100000, stakeBps: 40000 } }
# This stake covers only a part of the job, so the job takes several leases.
market: { jobs: 1, steps: 8, stepGas: 100000, workerStake: 1000 }
requesters:
  # At this height, the requester revokes all its consents and posts no more jobs.
  revokeAt: 8
limits: { virtualTime: 8s }
expect:
  - sometimes: job-closed
  - always: every honest worker is paid
