# yaml-language-server: $schema=../../scenario.schema.json
name: consortium-chain
about: The genesis of a small chain whose validators know each other, with a job that one account pays another for.
nodes: { validator: 4, light-client: 2 }
ledger:
  # The balances and stakes must add up to this, which catches a mistyped figure.
  supply: 6040000
  signatures: ed25519 # With bls, a certificate has one signature, which suits many validators.
  setSizeMin: 4
  setSizeMax: 7
  minimumStake: 5000
  stakePerPower: 100
  # A basis point (Bps) is 0.01%. No fee is burned, and the treasury gets a quarter.
  feeBurnBps: 0
  feeTreasuryBps: 2500
  # Voting twice costs a tenth of the stake. Missing more than 15 of 20 turns costs 0.05%, and leads to jail.
  doubleVoteSlashBps: 1000
  downtimeSlashBps: 5
  downtimeWindowTurns: 20
  downtimeMissesMax: 15
  proposalDeposit: 5000
  council: { members: [validator-00, validator-01, validator-02], threshold: 2, mayPause: true }
chain:
  mempool: 500
  # If this validator starts late, it may sign at once, but only while the chain has no final block.
  neverVoted: { node: validator-03, height: 0 }
lightClients:
  # A client asks three validators for their heads, so that one honest answer exposes a fork.
  witnesses: 3
  script:
    - { account: light-client-00, label: job, do: { postJob: { model: first, rounds: 1, reward: 100, deadline: 500 } } }
    - account: light-client-01
      after: job
      label: work
      do: { contribute: { job: job, round: 1, base: first, update: trained, samples: 50 } }
    - account: light-client-00
      after: work
      do: { closeRound: { job: job, round: 1, model: second, accepted: [light-client-01] } }
network: { profile: lan }
limits: { virtualTime: 3s }
expect:
  - always: nothing is lost or doubled
  - eventually: the script ends
