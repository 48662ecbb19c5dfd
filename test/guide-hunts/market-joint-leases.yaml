name: market-joint-leases
about: >-
  systems/market/data-leases.md: two requesters each lease one model from three clinics, on slow disks. One clinic is
  lost for good. A turn has a fifteenth of its default blocks, and the idle provider and auditors are left out.
nodes: { validator: 1, requester: 2, owner: 3 }
simplex: { delta: 1s, emptyBlockAfter: 500ms, steadyBlocks: true }
ledger:
  open: true
  unbondingBlocks: 10000000
  balance: 10000000
  market: { rules: 4, beaconBlocks: 20, moveBlocks: 20, reviewBlocks: 20 }
market: { jobs: 0 }
operate:
  - at: 500ms
    node: owner-00
    name: market.enrol
    input:
      product: north
      madeUp: { purpose: triage, until: '2100-01-01T00:00:00Z' }
      epsilon: 50
      shape: '{ "label": "outcome", "classes": ["well", "ill"], "columns": { "age": { "mean": 55, "deviation": 15 } } }'
      rows: "subject,age,outcome\nada,69,ill\nbo,33,well\n"
  - { node: owner-00, name: market.offer, input: { product: north, price: 100, roundsMin: 2, turnBlocks: 40 } }
  - at: 500ms
    node: owner-01
    name: market.enrol
    input:
      product: east
      madeUp: { purpose: triage, until: '2100-01-01T00:00:00Z' }
      epsilon: 50
      shape: '{ "label": "outcome", "classes": ["ill", "well"], "columns": { "age": { "mean": 60, "deviation": 15 } } }'
      rows: "subject,age,outcome\ncy,69,ill\ndi,33,well\n"
  - { node: owner-01, name: market.offer, input: { product: east, price: 100, roundsMin: 2, turnBlocks: 40 } }
  - at: 500ms
    node: owner-02
    name: market.enrol
    input:
      product: south
      madeUp: { purpose: triage, until: '2100-01-01T00:00:00Z' }
      epsilon: 50
      shape: '{ "label": "outcome", "classes": ["well", "ill"], "columns": { "age": { "mean": 45, "deviation": 15 } } }'
      rows: "subject,age,outcome\ned,69,ill\nflo,33,well\n"
  - { node: owner-02, name: market.offer, input: { product: south, price: 100, roundsMin: 2, turnBlocks: 40 } }
  - at: 5s
    node: { requester: all }
    name: market.lease
    input: { product: north, moreProducts: [east, south], training: { rounds: 3 } }
  - at: 12s
    node: { requester: all }
    name: market.lease
    input: { product: north, moreProducts: [east, south], training: { rounds: 3 } }
  # The chaos may have swallowed any call above.
  - at: 32s
    node: owner-00
    name: market.enrol
    input:
      product: north
      madeUp: { purpose: triage, until: '2100-01-01T00:00:00Z' }
      epsilon: 50
      shape: '{ "label": "outcome", "classes": ["well", "ill"], "columns": { "age": { "mean": 55, "deviation": 15 } } }'
      rows: "subject,age,outcome\nada,69,ill\nbo,33,well\n"
  - { node: owner-00, name: market.offer, input: { product: north, price: 100, roundsMin: 2, turnBlocks: 40 } }
  - at: 32s
    node: owner-01
    name: market.enrol
    input:
      product: east
      madeUp: { purpose: triage, until: '2100-01-01T00:00:00Z' }
      epsilon: 50
      shape: '{ "label": "outcome", "classes": ["ill", "well"], "columns": { "age": { "mean": 60, "deviation": 15 } } }'
      rows: "subject,age,outcome\ncy,69,ill\ndi,33,well\n"
  - { node: owner-01, name: market.offer, input: { product: east, price: 100, roundsMin: 2, turnBlocks: 40 } }
  - at: 70s
    node: requester-00
    name: market.lease
    input: { product: north, moreProducts: [east], training: { rounds: 2 } }
faults:
  - { id: owner-lost, at: 18s, kill: { id: owner-02 } }
disk: { save: 100ms }
chaos:
  until: 30s
  strikes: 8..24
  lasting: 100ms..4s
  atOnce: { validator: all, requester: all, owner: all }
finally: { settle: 30s }
expect:
  - eventually: recovers
  - eventually: the last joint lease has merged all rounds
  - eventually: every joint lease has ended
  - eventually: every data lease has ended
  - eventually: no money stays in escrow
