name: market
edition: 4
nodes: { validator: 1, requester: 1, provider: 2, auditor: 2 }
simplex: { steadyBlocks: true, emptyBlockAfter: 500ms }
ledger:
  open: true
  unbondingBlocks: 10000000
  balances: { founder: 1000000000 }
  market:
    rules: 5
    beaconMembers: 2
    probationLeases: 0
    # Every lease is audited, so that no draw decides what happens.
    auditRateBps: 10000
    # No deadline passes, however slow the machine is.
    draftBlocks: 10000
    offerBlocks: 10000
    leaseBlocks: 10000
    beaconBlocks: 10000
    moveBlocks: 10000
    reviewBlocks: 10000
market: { jobs: 0, workerStake: 500000 }
expect: [{ sometimes: member-joined }]
