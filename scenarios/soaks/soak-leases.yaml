# yaml-language-server: $schema=../../scenario.schema.json
name: soak-leases
about: A requester leases a clinic's data again and again, and the clinic trains each model privately.
nodes: { validator: 1, requester: 1, owner: 1 }
simplex: { emptyBlockAfter: 1s, steadyBlocks: true }
chain: { statusEvery: 1s, keepBlocks: 100, snapshotEvery: 25 }
ledger: { balance: 1000000000, market: {} }
market: { jobs: 0 }
operate:
  - at: 5s
    name: market.enrol
    timeout: 60s
    expect: answered
    input:
      product: vitals
      epsilon: 1000000
      madeUp: { purpose: triage, until: "2100-01-01T00:00:00Z" }
      shape: '{ "label": "outcome", "classes": ["well", "ill"], "columns": { "pulse": { "mean": 80, "deviation": 12 } } }'
      rows: |
        subject,pulse,outcome
        ada,98,ill
        bo,76,well
        cy,88,ill
        di,71,well
  - name: market.offer
    timeout: 60s
    expect: answered
    input: { product: vitals, price: 100, roundsMin: 1, turnBlocks: 20 }
# One call in four makes a lease; the others repeat one, or bring unfit first weights. The requester and the ledger keep
# the last 256 leases, so the requester's heap grows for some 22 minutes. Soak it for at least 90, to cover them by
# the warm-up.
workload:
  from: 15s
  clients: 1
  every: 700ms
  timeout: 10s
  mix: { market.lease: 1 }
  keys: 1000000
  fields: { product: [vitals], training: [{ rounds: 2, epsilon: 0.1 }], priceMax: [100] }
expect:
  - sometimes: data-round-paid
