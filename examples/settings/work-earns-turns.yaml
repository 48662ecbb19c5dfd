# yaml-language-server: $schema=../../scenario.schema.json
name: work-earns-turns
about: A market in which the audited work of a provider earns its validator more turns as proposer.
nodes: { validator: 2, requester: 1, provider: 1, auditor: 2 }
simplex: { steadyBlocks: true }
network: { profile: lan }
ledger:
  epochBlocks: 12
  blockReward: 10
  # All audited work since the last election weighs half as much as all stake, and at most doubles a weight.
  turns: { workBps: 5000, capBps: 20000 }
  market: { auditRateBps: 10000, segments: 2, samples: 2, beaconMembers: 2, gasPerUnit: 100000 }
market:
  jobs: 1
  steps: 4
  stepGas: 100000
  credits: { provider-00: validator-01 }
limits: { virtualTime: 8s }
expect:
  - sometimes: a job was settled
