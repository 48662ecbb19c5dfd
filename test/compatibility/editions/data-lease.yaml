name: data-lease
about: An owner counts persons, and scores the leased model on those that it holds out.
draws: 5
nodes: { validator: 1, requester: 1, owner: 1 }
simplex: { steadyBlocks: true }
chain: { statusEvery: 250ms }
network: { profile: lan }
ledger: { balance: 100000000, market: { rules: 4, segments: 2, samples: 2, beaconMembers: 2 } }
market: { jobs: 0, workerStake: 1000000 }
limits: { virtualTime: 2m, afterCalls: 100ms }
operate:
  - at: 100ms
    name: market.enrol
    expect: answered
    input:
      product: vitals
      madeUp: { purpose: triage, until: "2100-01-01T00:00:00Z" }
      shape: '{ "label": "outcome", "classes": ["well", "ill"], "columns": { "age": { "mean": 55, "deviation": 15 } } }'
      rows: |
        subject,age,outcome
        ada,69,ill
        ada,70,ill
        bo,33,well
        cy,66,ill
        di,53,well
        ed,68,ill
        flo,48,well
        gus,72,ill
        hal,37,well
  - { name: market.offer, input: { product: vitals, price: 100, roundsMin: 1 }, expect: answered }
  - { at: 2s, name: market.lease, input: { product: vitals, training: { rounds: 2 } }, expect: answered }
  - { at: { observe: data-lease-ended }, name: market.leases }
expect: [{ sometimes: data-lease-requested }]
