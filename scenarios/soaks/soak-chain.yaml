# yaml-language-server: $schema=../../scenario.schema.json
name: soak-chain
about: Four validators finalize the transfers of light clients, a sponsor's training, and the jobs of a market.
nodes: { validator: 4, light-client: 2, sponsor: 1, contributor: 2, requester: 1, provider: 2, auditor: 2 }
simplex: { delta: 4s, emptyBlockAfter: 6s, steadyBlocks: true }
chain: { statusEvery: 10s, keepBlocks: 100, snapshotEvery: 25 }
ledger:
  balance: 1000000000
  market: { auditRateBps: 5000, segments: 2, samples: 2, stakeBps: 60000, gasPerUnit: 100000, beaconMembers: 2 }
lightClients: { transfers: { payers: 2, count: 1000000, every: 20s } }
chainTraining: { model: bowl, dimensions: 500, rounds: 100000, roundTimeout: 60s, reward: 10, deadlineBlocks: 10000000 }
market: { jobs: 3000, jobsPerBlock: 0.1, steps: 8, stepGas: 100000 }
requesters: { inFlight: 2 }
expect:
  - always: one final block at each height
  - always: nothing is lost or doubled
  - sometimes: block-finalized
  - sometimes: order-confirmed
  - sometimes: model-merged
  - sometimes: job-concluded
