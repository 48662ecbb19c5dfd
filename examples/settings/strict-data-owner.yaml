# yaml-language-server: $schema=../../scenario.schema.json
name: strict-data-owner
about: A clinic rents out training on its rows under a strict policy, and the requester tests the model on rows of its own.
nodes: { validator: 1, requester: 1, owner: 1 }
simplex: { steadyBlocks: true }
network: { profile: lan }
ledger: { market: {} }
market: { jobs: 0 }
dataFolder: data
owner:
  # A lease whose round takes more than this many billion operations is refused.
  roundGflopMax: 10
  # No person is held out for a score, so the model trains on all of them.
  score: off
  # Beside the built-in models, a lease may ask for this one by its name.
  models: { svm: ../own-model/linear-svm.ts }
  # These are the keys of a site's policy.yaml.
  policy:
    personsMin: 8
    groupMin: 4
    epsilonMax: 10
    # Only these figures may leave the clinic.
    metrics: [loss, accuracy]
    # Updates for a committee must be masked. A lease has one owner, and so relies on noise alone.
    masks: required
    leaseMasks: optional
    epsilonFor: persons
    # The clinic runs no command and no code that a training brings, and its owner need not approve each training.
    trainers: []
    submittedCode: never
    approval: optional
requesters: { leaseTestData: hospitals/west/patients.csv }
operate:
  - at: 100ms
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
        a1,69,98,ill
        a2,33,76,well
        a3,66,88,ill
        a4,53,71,well
        a5,68,94,ill
        a6,48,70,well
        a7,72,84,ill
        a8,37,67,well
  - { name: market.offer, input: { product: vitals, price: 100, roundsMin: 2, turnBlocks: 16 }, expect: answered }
  - { at: 1s, name: market.lease, input: { product: vitals, training: { rounds: 2 } }, expect: answered }
limits: { virtualTime: 8s }
expect:
  - eventually: the last data lease is settled
