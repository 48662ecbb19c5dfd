# yaml-language-server: $schema=../scenario.schema.json
name: marketplace
about: One node runs the ledger and a whole market, in which a quarter of the workers cheat. The studies of the economy vary it.
nodes: { marketplace: 1 }
ledger:
  reputationPeriodBlocks: 10
  reputationDecay: 5
  market:
    auditRateBps: 2500
    stakeBps: 50000
    segments: 4
    samples: 4
    probationLeases: 1
    auditPayBps: 5000
    reputationWeight: 4
    workerStakeMin: 400
    # Short deadlines keep a run short.
    offerBlocks: 4
    leaseBlocks: 16
    beaconBlocks: 4
    moveBlocks: 6
    reviewBlocks: 10
    leaveBlocks: 20
    sweepBlocks: 4
marketplace: { sponsors: 2, workers: 16, auditors: 8, speed: 20000000, speedSpread: 25% }
market:
  jobs: 80
  jobsPerBlock: 1
  steps: 4
  price: 400
  cost: 240
  worth: 2
  interestPpm: 100
  strategies:
    workers: { lazy: 1, colluding: 1, hoarding: 1, sybil: 1 }
    auditors: { colluding: 1 }
  tactics: { cautious: true, identities: 2, bank: 75 }
limits: { virtualTime: 6000s }
expect:
  - always: every honest worker is paid
  - always: profit accounts agree with the balances
  - always: every job has ended when the run ends
  - sometimes: a job was settled
  - sometimes: a participant cheated
