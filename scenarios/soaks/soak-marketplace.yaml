# yaml-language-server: $schema=../../scenario.schema.json
name: soak-marketplace
about: One node runs a ledger and a small market of its own.
nodes: { marketplace: 1 }
ledger:
  balance: 1000000000
  market:
    { auditRateBps: 2500, stakeBps: 50000, segments: 4, samples: 4, offerBlocks: 4, leaseBlocks: 16, beaconBlocks: 4, moveBlocks: 6,
      reviewBlocks: 10, sweepBlocks: 4 }
marketplace: { sponsors: 1, workers: 2, auditors: 3, speed: 20000000 }
market: { jobs: 9000, jobsPerBlock: 0.1, steps: 4, price: 400, cost: 240 }
expect:
  - sometimes: block-settled
