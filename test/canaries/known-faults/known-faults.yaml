name: known-faults
about: Random participants use the real market. `knownFaults.planted` replaces one part of the system by one of thirty known faults.
roles: { validator: ./validator.ts, replica: ./replica.ts, keeper: ./keeper.ts, prober: ./prober.ts }
nodes: { validator: 1, replica: 1, keeper: 1, prober: 1 }
network: { profile: lan }
clock: { skew: 500ms }
disk: { save: 300ms }
knownFaults: { planted: none }
# Deadlines are a few blocks, so that a short run passes many of them.
ledger:
  balance: "1000000000000000000000000"
  reputationPeriodBlocks: 12
  market:
    # The faults are planted in version 1 of the market's rules, and the participants make only its calls.
    rules: 1
    auditRateBps: 5000
    probationLeases: 1
    segments: 2
    samples: 2
    stakeBps: 50000
    beaconMembers: 2
    newcomerSpeed: 2000000
    gasPerUnit: 1000000
    ticketTries: 3
    failuresMax: 3
    draftBlocks: 3
    offerBlocks: 2
    leaseBlocks: 3
    beaconBlocks: 2
    moveBlocks: 2
    reviewBlocks: 2
    sweepBlocks: 4
    leaveBlocks: 5
chaos:
  until: 4s
  kinds: [kill, tornWrites, clock]
  atOnce: { replica: 1, keeper: 1 }
  swarm: 20%
  strikes: 3..6
  lasting: 100ms..500ms
  strength: { jump: 2s }
expect:
  - sometimes: a part was tried
  - sometimes: a job was settled
  - sometimes: a worker fell silent
  - sometimes: the referee ran a step
limits: { virtualTime: 1h }
