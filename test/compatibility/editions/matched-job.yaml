name: matched-job
about: A job on two providers is tuned to learn as much as on one.
edition: 6
nodes: { validator: 1, requester: 1, provider: 2, auditor: 2 }
simplex: { steadyBlocks: true }
chain: { statusEvery: 250ms }
network: { profile: lan }
ledger: { balance: 100000000, market: { rules: 5, segments: 2, samples: 2, beaconMembers: 2 } }
market: { jobs: 0, workerStake: 1000000 }
limits: { virtualTime: 2m, afterCalls: 100ms }
requesters:
  tables: { patients: { dataset: 'csv:hospitals/north/patients.csv', label: outcome } }
operate:
  - { at: 1s, name: market.post, input: { name: own, table: patients, providers: 2, layers: [2], steps: 8, batch: 8, queue: true }, expect: answered }
  - { at: { observe: job-concluded }, name: market.model, input: { job: own }, expect: answered }
expect: [{ sometimes: job-drafted }]
