# yaml-language-server: $schema=../scenario.schema.json
name: light-clients-chaos
about: >-
  Each seed draws other faults for wallets, a sponsor and its contributors, beside a validator that forges its answers.
  Every order takes effect once, and the job ends.
nodes: { validator: 4, light-client: 1, sponsor: 1, contributor: 2 }
ledger: { epochBlocks: 5 }
simplex: { delta: 1s, emptyBlockAfter: 1500ms }
lightClients:
  transfers: { payers: 1, count: 4, every: 1s }
  script:
    - { at: 2, account: validator-00, do: { stake: 100 } }
    - { at: 5, account: validator-01, do: { unstake: 100000 }, refused: insufficientStake }
chainTraining: { model: bowl, dimensions: 8, rounds: 2, roundTimeout: 1s }
wrap: { validator: [{ ids: [validator-03], as: forger }] }
chaos:
  until: 6s
  strikes: 6..14
  atOnce: { validator: all, light-client: all, sponsor: all, contributor: all }
  dead: { contributor: 1 }
  kinds: [kill, powerOff, pause, slow, partition, gate, link, disk, tornWrites, clock, compute]
  at: [order-signed, order-confirmed, model-merged, update-trained]
limits: { virtualTime: 40s }
expect:
  - always: every confirmed order is in the final chain exactly once
  - sometimes: a light client followed a handover
  - sometimes: a light client left a validator
  - sometimes: a sponsor merged a round without a contributor
  - eventually: every transfer is confirmed
  - eventually: the script ends
  - eventually: a light client verifies the last model
