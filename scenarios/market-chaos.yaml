# yaml-language-server: $schema=../scenario.schema.json
name: market-chaos
about: >-
  Each seed draws other faults for the parties of two jobs, while one provider cheats. All are back before their
  deadlines, so every honest worker is paid and every job is settled.
nodes: { validator: 1, requester: 1, provider: 2, auditor: 2 }
simplex: { steadyBlocks: true, emptyBlockAfter: 400ms }
ledger:
  market:
    auditRateBps: 10000
    segments: 2
    samples: 2
    beaconMembers: 2
    stakeBps: 40000
    gasPerUnit: 100000
    # A party that is down at a deadline loses, so each deadline outlasts the chaos.
    offerBlocks: 40
    reviewBlocks: 60
    beaconBlocks: 40
    sweepBlocks: 200
market: { jobs: 2, jobsPerBlock: 2, steps: 4, stepGas: 100000, tactics: { patient: false }, strategies: { workers: { lazy: 1 } } }
network: { profile: lan }
disk: { save: 30ms }
chaos:
  until: 14s
  strikes: 8..24
  lasting: 50ms..2s
  atOnce: { validator: 1, requester: all, provider: all, auditor: all }
  kinds: [kill, powerOff, pause, slow, partition, gate, link, disk, tornWrites, clock, compute]
  at: [order-signed, effort-spent, lease-checked, dispute-narrowed]
  strength: { jump: 2m }
limits: { virtualTime: 40s }
expect:
  - always: every honest worker is paid
  - always: profit accounts agree with the balances
  - sometimes: the referee ran a step
  - sometimes: a job passed to another lease
  - eventually: every job of the requesters is settled
