# yaml-language-server: $schema=../scenario.schema.json
name: newcomer-syncs-under-fire
about: >-
  A fifth validator is away until the genesis is older than the unbonding period, the set has changed and the old blocks are pruned.
  It takes a checkpoint and syncs from a snapshot, while a validator forges answers and it loses power itself. Then it is voted in.
nodes: { validator: 5, light-client: 1 }
ledger: { validators: 4, epochBlocks: 5, unbondingBlocks: 30 }
chain: { keepBlocks: 5, statusEvery: 300ms, checkpointFrom: validator-00 }
simplex: { delta: 150ms, emptyBlockAfter: 100ms }
lightClients:
  script:
    - { at: 2, account: validator-01, do: { stake: 1000 } }
    - { at: 55, account: validator-04, do: { stake: 10000 } }
    - { account: validator-04, do: { register: validator-04 } }
wrap:
  validator: { ids: [validator-03], as: forger }
faults:
  - { id: away, at: 10ms, kill: { ids: [validator-04] }, restart: 14s }
  - { id: power-cut, at: { observe: checkpoint-trusted }, powerOff: { ids: [validator-04] }, restart: 500ms }
limits: { virtualTime: 32s }
expect:
  - sometimes: checkpoint-expired
  - sometimes: a validator synced from a snapshot
  - sometimes: blocks-pruned
  - eventually: the script ends
  - eventually: every validator has the blocks that were final 3 s before the end
