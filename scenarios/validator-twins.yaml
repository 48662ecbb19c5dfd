# yaml-language-server: $schema=../scenario.schema.json
name: validator-twins
about: >-
  One of four validators runs twice under one key, and leads the first three views. Each copy proposes its own block to its own side,
  and the sides change with the view. One copy's block is chosen, and the key is slashed.
nodes: { validator: 4 }
ledger: { leaders: [validator-03, validator-03, validator-03] }
network: { profile: wan }
wrap:
  validator:
    ids: [validator-03]
    as: validator-twins
    sidesByView:
      - [[validator-00, validator-02], [validator-01, validator-02]]
      - [[validator-00, validator-01], [validator-02]]
      - [[validator-01], [validator-00, validator-02]]
    sides: [[validator-00], [validator-01]]
limits: { virtualTime: 8s }
expect:
  - always: one final block at each height
  - always: a view notarizes one block at most
  - sometimes: a double vote was found
  - sometimes: validator-slashed
  - eventually: every validator finalizes a block within f + 2 views of the last fault
  - eventually: every validator has the blocks that were final 3 s before the end
