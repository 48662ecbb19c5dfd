# yaml-language-server: $schema=../../scenario.schema.json
name: market-parameters
about: Tries the parameters of a market on participants who cheat, go down and die, before they go into a genesis.
nodes: { marketplace: 1 }
ledger:
  market:
    rules: 5
    # A basis point (Bps) is 0.01%. First, what misbehaviour costs:
    silenceBps: 2000
    auditorStakeMin: 20000
    auditorSlashBps: 3000
    auditorSilenceBps: 100
    fineBps: 50000
    # What a dispute needs as a deposit, and what its winner gets:
    depositBps: 1500
    depositMin: 300
    bountyBps: 3000
    # In every audit the worker plants an error, so that an auditor who does not check is found out.
    plantRateBps: 10000
    beaconPay: 2
    # The ledger may have to repeat one step as referee, so these bound the size of a job.
    stepGasMax: 20000000
    witnessBytesMax: 262144
    draftBlocks: 100
    ticketBlocks: 250
    # Orrery refuses parameters under which cheating would pay, given these assumptions.
    assumedCostBps: 8000
    assumedColludingBps: 2000
    assumedWithholders: 1
marketplace:
  sponsors: 1
  workers: 6
  auditors: 5
  # In each block, a participant goes down with this chance, for up to ten blocks.
  outages: 0.2%
  outageBlocks: 10
  deaths: 1
market:
  jobs: 6
  auditorStake: 50000
  # A job takes only workers that have shown this speed, in gas per block.
  speedMin: 1000
  strategies: { workers: { lazy: 1 } }
limits: { virtualTime: 6000s }
expect:
  - always: every honest worker is paid
  - sometimes: a job was settled
