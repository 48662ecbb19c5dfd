# yaml-language-server: $schema=../scenario.schema.json
name: data-stays-home
about: >-
  A clinic offers its patients' rows, and trains a requester's model on them with differential privacy, while both crash
  and lose links. A repeated lease pays once, and a revocation ends another with a refund. Then more patients join, and
  a last lease settles.
nodes: { validator: 1, requester: 1, owner: 1 }
simplex: { steadyBlocks: true }
chain: { statusEvery: 500ms }
network: { profile: lan }
ledger: { market: {} }
market: { jobs: 0 }
operate:
  - at: 100ms
    name: market.enrol
    input:
      product: vitals
      madeUp: { purpose: triage, until: "2100-01-01T00:00:00Z" }
      shape: >-
        { "label": "outcome", "classes": ["well", "ill"],
        "columns": { "age": { "mean": 55, "deviation": 15 }, "pulse": { "mean": 80, "deviation": 12 } } }
      rows: |
        subject,age,pulse,outcome
        ada,69,98,ill
        bo,33,76,well
        cy,66,88,ill
        di,53,71,well
        ed,68,94,ill
        flo,48,70,well
        gus,72,84,ill
        hal,37,67,well
  - { name: market.offer, input: { product: vitals, price: 100, roundsMin: 2, turnBlocks: 16 } }
  - { at: 1s, name: market.lease, input: { product: vitals, training: { rounds: 2 } } }
  - { at: 3s, name: market.lease, input: { product: vitals, training: { rounds: 2 } } }
  - at: 4s
    name: market.lease
    input: { product: vitals, training: { rounds: 20, model: { layers: [dense 4, tanh, dense 2] } } }
  - { at: 9s, name: privacy.revoke, input: { subject: ada } }
  # The chaos may have swallowed any call above. It is over when these come.
  - at: 13s
    name: market.enrol
    expect: answered
    input:
      product: vitals
      madeUp: { purpose: triage, until: "2100-01-01T00:00:00Z" }
      shape: >-
        { "label": "outcome", "classes": ["well", "ill"],
        "columns": { "age": { "mean": 55, "deviation": 15 }, "pulse": { "mean": 80, "deviation": 12 } } }
      rows: |
        subject,age,pulse,outcome
        ida,59,81,ill
        jo,29,69,well
        kim,67,88,ill
        lu,40,62,well
        max,67,91,ill
        ned,45,65,well
        oz,65,78,ill
        pia,36,57,well
  - { name: market.offer, input: { product: vitals, price: 100, roundsMin: 2, turnBlocks: 16 }, expect: answered }
  - { at: 18s, name: market.lease, input: { product: vitals, name: last, training: { rounds: 2 } }, expect: answered }
chaos:
  until: 11s
  strikes: 2..6
  lasting: 50ms..3s
  atOnce: { owner: all, requester: all }
  kinds: [kill, powerOff, pause, partition, link, tornWrites]
  at: [order-signed, lease-rows-opened, lease-round-trained, data-round-delivered, persons-revoked]
limits: { virtualTime: 26s }
expect:
  - sometimes: a data lease was stopped
  - eventually: the last data lease is settled
  - eventually: every data lease has ended
  - eventually: no money stays in escrow
