# yaml-language-server: $schema=../scenario.schema.json
name: withheld-rounds
about: >-
  One owner records a round and withholds its model: auditors convict it, and the round is refunded. One requester
  disputes a round that an honest owner has given: it pays the round and the auditors. All parties crash meanwhile.
nodes: { validator: 1, requester: 2, owner: 2, auditor: 2 }
wrap:
  owner: { as: lease-withhold, ids: [owner-01] }
  requester: { as: lease-false-dispute, ids: [requester-01] }
simplex: { delta: 1s, emptyBlockAfter: 500ms, steadyBlocks: true }
network: { profile: lan }
disk: { save: 50ms }
ledger: { market: { moveBlocks: 20, reviewBlocks: 18, beaconBlocks: 16, beaconMembers: 2 } }
market: { jobs: 0 }
operate:
  - at: 500ms
    node: owner-00
    name: market.enrol
    input:
      product: vitals
      madeUp: { purpose: triage, until: "2100-01-01T00:00:00Z" }
      shape: '{ "label": "outcome", "classes": ["well", "ill"], "columns": { "age": { "mean": 55, "deviation": 15 } } }'
      rows: "subject,age,outcome\nada,69,ill\nbo,33,well\ncy,66,ill\n"
  - { node: owner-00, name: market.offer, input: { product: vitals, price: 100, roundsMin: 2, turnBlocks: 24 } }
  - at: 500ms
    node: owner-01
    name: market.enrol
    input:
      product: scans
      madeUp: { purpose: triage, until: "2100-01-01T00:00:00Z" }
      shape: '{ "label": "outcome", "classes": ["well", "ill"], "columns": { "age": { "mean": 55, "deviation": 15 } } }'
      rows: "subject,age,outcome\nada,69,ill\nbo,33,well\ncy,66,ill\n"
  - { node: owner-01, name: market.offer, input: { product: scans, price: 100, roundsMin: 2, turnBlocks: 24 } }
  - { at: 5s, node: requester-00, name: market.lease, input: { product: scans, training: { rounds: 2, samplingRate: 1 } } }
  - { at: 5s, node: requester-01, name: market.lease, input: { product: vitals, training: { rounds: 2, samplingRate: 1 } } }
  # The chaos may have swallowed any call above. It is over when these come.
  - at: 40s
    node: owner-00
    name: market.enrol
    input:
      product: vitals
      madeUp: { purpose: triage, until: "2100-01-01T00:00:00Z" }
      shape: '{ "label": "outcome", "classes": ["well", "ill"], "columns": { "age": { "mean": 55, "deviation": 15 } } }'
      rows: "subject,age,outcome\ndi,69,ill\ned,33,well\nflo,66,ill\n"
  - { node: owner-00, name: market.offer, input: { product: vitals, price: 100, roundsMin: 2, turnBlocks: 24 } }
  - { at: 46s, node: requester-00, name: market.lease, input: { product: vitals, training: { rounds: 2, samplingRate: 1 } } }
chaos:
  until: 36s
  strikes: 2..6
  lasting: 50ms..2s
  atOnce: { owner: all, requester: all, auditor: all }
  kinds: [kill, powerOff, pause, partition, link, tornWrites, disk]
  at: [data-round-disputed, data-panel-seated, data-round-attested, data-dispute-resolved]
limits: { virtualTime: 60s }
expect:
  - sometimes: an owner was convicted
  - sometimes: a disputed round was available
  - always: no honest owner is convicted
  - eventually: the last data lease is settled
  - eventually: every data lease has ended
  - eventually: no money stays in escrow
