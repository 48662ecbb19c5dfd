# yaml-language-server: $schema=../scenario.schema.json
name: under-a-third-lies
about: >-
  Five of nine validators lie, each in another way, and hold just under a third of the voting power. The four honest ones agree on
  every block, find the double votes, and finalize the transfers of two light clients.
nodes: { validator: 9, light-client: 2 }
ledger:
  stake: 10000
  stakes: { validator-01: 3999, validator-03: 3999, validator-04: 3999, validator-06: 3999, validator-08: 3999 }
simplex: { delta: 100ms, emptyBlockAfter: 200ms }
lightClients: { transfers: { payers: 2, count: 4, every: 500ms } }
network: { latency: { uniform: { min: 20ms, max: 40ms } } }
wrap:
  validator:
    - { ids: [validator-01], as: equivocator }
    - { ids: [validator-03], as: conflicter }
    - { ids: [validator-04], as: outdated, lag: 3 }
    - { ids: [validator-06], as: nullifier }
    - { ids: [validator-08], as: impersonator }
limits: { virtualTime: 5s }
expect:
  - always: one final block at each height
  - always: certificates are valid
  - always: no honest validator is accused
  - sometimes: a view was nullified
  - sometimes: a double vote was found
  - sometimes: validator-slashed
  - eventually: every transfer is confirmed
  - eventually: every validator finalizes a block within f + 2 views of the last fault
  - eventually: every validator has the blocks that were final 3 s before the end
