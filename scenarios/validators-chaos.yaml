# yaml-language-server: $schema=../scenario.schema.json
name: validators-chaos
about: >-
  Each seed draws other kills, power cuts, pauses, partitions and slow disks for four validators, any number of them at one time. No
  validator contradicts its own votes or loses a final block, and the chain goes on.
nodes: { validator: 4, light-client: 1 }
ledger: { epochBlocks: 8 }
chain: { snapshotEvery: 5, keepBlocks: 5 }
lightClients:
  transfers: { payers: 1, count: 6, every: 1s }
  script: # each change of power ends an epoch
    - { account: validator-00, do: { stake: 1000 } }
    - { account: validator-01, at: 10, do: { stake: 1000 } }
network: { profile: wan }
disk: { save: 20ms }
faults:
  - { id: blackout, at: { observe: vote-cast, where: { vote: finalize } }, powerOff: { validator: all }, restart: 300ms }
chaos:
  until: 8s
  strikes: 6..20
  lasting: 50ms..2s
  atOnce: { validator: all }
  recovery: 0s
  kinds: [kill, powerOff, pause, partition, gate, link, disk]
limits: { virtualTime: 22s }
expect:
  - always: an honest validator never casts conflicting votes
  - always: a restarted validator has every block that it finalized
  - always: one final block at each height
  - sometimes: an epoch ended
  - sometimes: a view was nullified
  - sometimes: a block became final through a descendant
  - sometimes: a validator caught up by blocks
  - eventually: every transfer is confirmed
  - eventually: every validator finalizes a block within f + 2 views of the last fault
  - eventually: every validator has the blocks that were final 3 s before the end
