# yaml-language-server: $schema=../scenario.schema.json
name: data-stays-home
about: >-
  A clinic offers its patients' rows, and trains a requester's model on them with differential privacy. It is killed
  during the first lease, which still settles. A revocation ends the second with a refund, and a third trains on the
  remaining consents.
draws: 3
nodes: { validator: 4, requester: 1, owner: 1 }
simplex: { steadyBlocks: true }
chain: { statusEvery: 500ms }
network: { profile: lan }
ledger: { market: { rules: 2 } }
market: { jobs: 0 }
operate:
  - name: market.enrol
    input:
      product: vitals
      madeUp: { purpose: triage, until: "1971-01-01T00:00:00Z" }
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
        ida,59,81,ill
        jo,29,69,well
        kim,67,88,ill
        lu,40,62,well
        max,67,91,ill
        ned,45,65,well
        oz,65,78,ill
        pia,36,57,well
  - { name: market.offer, input: { product: vitals, price: 100, roundsMin: 2, turnBlocks: 40 } }
  - { at: 2s, name: market.lease, input: { product: vitals, training: { rounds: 2 } } }
  - at: { observe: data-lease-ended }
    name: market.lease
    input: { product: vitals, training: { rounds: 10, model: { layers: [dense 4, tanh, dense 2] } } }
  - { at: { observe: lease-rows-opened, where: { round: 3 } }, name: privacy.revoke, input: { subject: ada } }
  - at: { observe: data-lease-ended, where: { reason: consentRevoked } }
    name: market.lease
    input: { product: vitals, training: { rounds: 2 } }
faults:
  - { id: clinic, at: { observe: lease-rows-opened, where: { round: 2 } }, kill: { owner: 1 }, restart: 500ms }
expect:
  - sometimes: a data lease was settled
  - sometimes: a data lease was stopped
