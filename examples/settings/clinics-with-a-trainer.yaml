# yaml-language-server: $schema=../../scenario.schema.json
name: clinics-with-a-trainer
about: Two clinics train one model in a joint lease, with a trainer that each has installed. It needs PyTorch and Opacus.
nodes: { validator: 1, requester: 1, owner: 2 }
simplex: { steadyBlocks: true }
network: { profile: lan }
ledger: { market: {} }
market: { jobs: 0 }
programFolder: .
owner:
  trainer: python3 linear.py
  # Each round of a joint lease starts from weights that the requester has merged. Allow that only if no weights can
  # make your trainer fail on a row, because the failure would tell the requester something about that row.
  foreignWeights: true
  score: off
operate:
  - at: 100ms
    node: owner-00
    name: market.enrol
    expect: answered
    input:
      product: north
      madeUp: { purpose: triage, until: "2100-01-01T00:00:00Z" }
      shape: '{ "label": "outcome", "classes": ["well", "ill"], "columns": { "pulse": { "mean": 80, "deviation": 12 } } }'
      rows: |
        subject,pulse,outcome
        n1,98,ill
        n2,76,well
        n3,88,ill
        n4,71,well
        n5,94,ill
        n6,70,well
  - { node: owner-00, name: market.offer, input: { product: north, price: 10, roundsMin: 2, turnBlocks: 100 } }
  - at: 100ms
    node: owner-01
    name: market.enrol
    expect: answered
    input:
      product: east
      madeUp: { purpose: triage, until: "2100-01-01T00:00:00Z" }
      shape: '{ "label": "outcome", "classes": ["well", "ill"], "columns": { "pulse": { "mean": 80, "deviation": 12 } } }'
      rows: |
        subject,pulse,outcome
        e1,84,ill
        e2,67,well
        e3,91,ill
        e4,73,well
        e5,96,ill
        e6,65,well
  - { node: owner-01, name: market.offer, input: { product: east, price: 10, roundsMin: 2, turnBlocks: 100 } }
  - at: 2s
    name: market.lease
    input: { product: north, moreProducts: [east], training: { model: trainer, rounds: 2 } }
    expect: answered
limits: { virtualTime: 20s }
expect:
  - eventually: the last joint lease has merged all rounds
