# yaml-language-server: $schema=../scenario.schema.json
name: three-owners
about: >-
  Three clinics train one paid model, each on its own rows and with its own scaling, while they and the requester crash
  and lose links. A patient revokes in the second round. That clinic leaves with its pay, and the other two finish.
nodes: { validator: 1, requester: 1, owner: 3 }
simplex: { steadyBlocks: true }
chain: { statusEvery: 500ms }
network: { profile: lan }
ledger: { market: {} }
market: { jobs: 0 }
operate:
  - at: 100ms
    node: owner-00
    name: market.enrol
    input:
      product: north
      madeUp: { purpose: triage, until: "2100-01-01T00:00:00Z" }
      shape: '{ "label": "outcome", "classes": ["well", "ill"], "columns": { "age": { "mean": 55, "deviation": 15 } } }'
      rows: "subject,age,outcome\nada,69,ill\nbo,33,well\ncy,66,ill\ndi,53,well\n"
  - { node: owner-00, name: market.offer, input: { product: north, price: 100, roundsMin: 2, turnBlocks: 40 } }
  - at: 100ms
    node: owner-01
    name: market.enrol
    input:
      product: east
      madeUp: { purpose: triage, until: "2100-01-01T00:00:00Z" }
      shape: '{ "label": "outcome", "classes": ["ill", "well"], "columns": { "age": { "mean": 60, "deviation": 10 } } }'
      rows: "subject,age,outcome\ned,68,ill\nflo,48,well\ngus,72,ill\n"
  - { node: owner-01, name: market.offer, input: { product: east, price: 70, roundsMin: 2, turnBlocks: 40 } }
  - at: 100ms
    node: owner-02
    name: market.enrol
    input:
      product: south
      madeUp: { purpose: triage, until: "2100-01-01T00:00:00Z" }
      shape: '{ "label": "outcome", "classes": ["well", "ill"], "columns": { "age": { "mean": 45, "deviation": 20 } } }'
      rows: "subject,age,outcome\nhal,37,well\nida,59,ill\njo,29,well\n"
  - { node: owner-02, name: market.offer, input: { product: south, price: 50, roundsMin: 2, turnBlocks: 40 } }
  - { at: 2s, name: market.lease, input: { product: north, moreProducts: [east, south], training: { rounds: 3 } } }
  - { at: { observe: joint-round-merged }, node: owner-02, name: privacy.revoke, input: { subject: ida } }
  # The chaos may have swallowed any call above. It is over when these come.
  - at: 9s
    node: owner-00
    name: market.enrol
    input:
      product: north
      madeUp: { purpose: triage, until: "2100-01-01T00:00:00Z" }
      shape: '{ "label": "outcome", "classes": ["well", "ill"], "columns": { "age": { "mean": 55, "deviation": 15 } } }'
      rows: "subject,age,outcome\nada,69,ill\nbo,33,well\ncy,66,ill\ndi,53,well\n"
  - { node: owner-00, name: market.offer, input: { product: north, price: 100, roundsMin: 2, turnBlocks: 40 } }
  - at: 9s
    node: owner-01
    name: market.enrol
    input:
      product: east
      madeUp: { purpose: triage, until: "2100-01-01T00:00:00Z" }
      shape: '{ "label": "outcome", "classes": ["ill", "well"], "columns": { "age": { "mean": 60, "deviation": 10 } } }'
      rows: "subject,age,outcome\ned,68,ill\nflo,48,well\ngus,72,ill\n"
  - { node: owner-01, name: market.offer, input: { product: east, price: 70, roundsMin: 2, turnBlocks: 40 } }
  - at: 12s
    name: market.lease
    input: { product: north, moreProducts: [east], training: { rounds: 2 } }
    expect: answered
chaos:
  until: 7s
  strikes: 2..6
  lasting: 50ms..2s
  atOnce: { owner: all, requester: all }
  kinds: [kill, powerOff, pause, partition, link, tornWrites]
  at: [joint-lease-begun, data-lease-requested, joint-round-begun, data-round-delivered, joint-round-merged]
limits: { virtualTime: 20s }
expect:
  - sometimes: a product left a joint lease
  - eventually: the last joint lease has merged all rounds
  - eventually: every joint lease has ended
  - eventually: every data lease has ended
  - eventually: no money stays in escrow
