# yaml-language-server: $schema=../scenario.schema.json
name: long-fork-heals
about: >-
  Links are so slow that six blocks in a row are notarized, but too late to be finalized. A Byzantine leader with fast links then forks
  off the genesis and abandons them all. Later a partition leaves no side a quorum. After it, all validators have one chain.
nodes: { validator: 7 }
simplex: { delta: 100ms, emptyBlockAfter: 100ms }
network: { latency: 3ms }
wrap:
  validator: { ids: [validator-06], as: forker }
faults:
  - { id: slow, at: 0s, link: { from: { validator: 0..5 }, to: { validator: 0..5 }, delay: 170ms }, for: 4s }
  - { id: split, at: 4500ms, partition: [{ validator: 0..2 }, rest], for: 2s }
limits: { virtualTime: 10s }
expect:
  - always: one final block at each height
  - always: no notarized block passes over a finalized view
  - sometimes: a fork of five notarized blocks was abandoned
  - eventually: every validator finalizes a block within f + 2 views of the last fault
  - eventually: every validator has the blocks that were final 3 s before the end
