name: market-leases
about: >-
  systems/market/first-job.md and data-leases.md: three requesters lease the rows of two clinics. One
  clinic is lost for good, and two requesters may be. A turn has a tenth of its default blocks, a dispute a
  sixth, and the idle provider and auditors are left out.
nodes: { validator: 1, requester: 3, owner: 2 }
simplex: { delta: 1s, emptyBlockAfter: 500ms, steadyBlocks: true }
chain: { keepBlocks: 2048 }
ledger:
  open: true
  unbondingBlocks: 10000000
  balance: 10000000
  market:
    rules: 4
    offerBlocks: 60
    leaseBlocks: 120
    beaconBlocks: 10
    moveBlocks: 20
    reviewBlocks: 20
    sweepBlocks: 120
    leaveBlocks: 240
market: { jobs: 0, workerStake: 1000000 }
operate:
  - at: 500ms
    node: owner-00
    name: market.enrol
    input:
      product: vitals
      madeUp: { purpose: triage, until: '2100-01-01T00:00:00Z' }
      epsilon: 50
      shape: '{ "label": "outcome", "classes": ["well", "ill"], "columns": { "age": { "mean": 55, "deviation": 15 } } }'
      rows: "subject,age,outcome\nada,69,ill\nbo,33,well\ncy,66,ill\n"
  - { node: owner-00, name: market.offer, input: { product: vitals, price: 100, roundsMin: 2, turnBlocks: 60 } }
  - at: 2s
    node: owner-01
    name: market.enrol
    input:
      product: scans
      madeUp: { purpose: triage, until: '2100-01-01T00:00:00Z' }
      epsilon: 50
      shape: '{ "label": "outcome", "classes": ["well", "ill"], "columns": { "age": { "mean": 55, "deviation": 15 } } }'
      rows: "subject,age,outcome\nada,69,ill\nbo,33,well\ncy,66,ill\n"
  - { node: owner-01, name: market.offer, input: { product: scans, price: 100, roundsMin: 2, turnBlocks: 60 } }
  - { at: 4s, node: { requester: all }, name: market.lease, input: { product: vitals, training: { rounds: 5 } } }
  - { at: 9s, node: { requester: all }, name: market.lease, input: { product: scans, training: { rounds: 5 } } }
  - { at: 15s, node: owner-00, name: privacy.revoke, input: { subject: ada } }
  - { at: 22s, node: { requester: all }, name: market.lease, input: { product: scans, training: { rounds: 2 } } }
  # The chaos may have swallowed any call above.
  - at: 25s
    node: owner-00
    name: market.enrol
    input:
      product: vitals
      madeUp: { purpose: triage, until: '2100-01-01T00:00:00Z' }
      epsilon: 50
      shape: '{ "label": "outcome", "classes": ["well", "ill"], "columns": { "age": { "mean": 55, "deviation": 15 } } }'
      rows: "subject,age,outcome\ndi,69,ill\ned,33,well\nflo,66,ill\n"
  - { node: owner-00, name: market.offer, input: { product: vitals, price: 100, roundsMin: 2, turnBlocks: 60 } }
  - { at: 70s, node: { requester: all }, name: market.lease, input: { product: vitals, training: { rounds: 2 } } }
faults:
  - { id: owner-lost, at: 21s, kill: { id: owner-01 } }
disk: { save: 100ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { validator: all, requester: all, owner: all }
  dead: { requester: 2 }
finally: { settle: 20s }
expect:
  - eventually: recovers
    with: { ignore: [privacy.revoke] }
  - eventually: the last data lease is settled
  - eventually: every data lease has ended
  - eventually: no money stays in escrow
