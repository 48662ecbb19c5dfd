# yaml-language-server: $schema=../scenario.schema.json
name: validators-turn-over
about: >-
  Four new validators replace the four of the genesis, two at a time, and the old stake unbonds. Light clients follow each handover and
  keep paying. One of them sleeps longer than the unbonding period, and needs a new checkpoint.
nodes: { validator: 8, light-client: 4 }
ledger: { validators: 4, epochBlocks: 6, unbondingBlocks: 16 }
simplex: { delta: 100ms }
chain: { statusEvery: 400ms, checkpointFrom: validator-07 }
lightClients:
  transfers: { payers: 2, count: 4, every: 500ms }
  script:
    - { account: validator-04, do: { stake: 10000 } }
    - { account: validator-05, do: { stake: 10000 } }
    - { account: validator-04, do: { register: validator-04 }, label: fifth }
    - { account: validator-05, do: { register: validator-05 }, label: sixth }
    - { account: validator-00, after: fifth, do: { unstake: 10000 } }
    - { account: validator-01, after: sixth, do: { unstake: 10000 } }
    - { at: 7, account: validator-06, do: { stake: 10000 } }
    - { at: 7, account: validator-07, do: { stake: 10000 } }
    - { account: validator-06, do: { register: validator-06 }, label: seventh }
    - { account: validator-07, do: { register: validator-07 }, label: eighth }
    - { account: validator-02, after: seventh, do: { unstake: 10000 } }
    - { account: validator-03, after: eighth, do: { unstake: 10000 } }
network: { profile: lan }
faults:
  - { id: client-sleeps, at: { observe: validators-changed }, kill: { id: light-client-03 }, restart: 3s }
limits: { virtualTime: 4500ms }
expect:
  - always: a light client accepts only headers that honest validators finalize
  - always: nothing is lost or doubled
  - sometimes: a light client followed a handover
  - sometimes: a light client follows none of the validators that it began with
  - sometimes: stake was unbonded
  - sometimes: checkpoint-expired
  - sometimes: checkpoint-trusted
  - eventually: the script ends
  - eventually: every transfer is confirmed
