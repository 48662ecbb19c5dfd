# yaml-language-server: $schema=../scenario.schema.json
name: sharded-job
about: >-
  Four providers train a small CNN on made-up images side by side, each on its shard. One of them cheats, and the others
  take over its work. The requester averages their results after each round.
nodes: { validator: 1, requester: 1, provider: 4, auditor: 2 }
simplex: { steadyBlocks: true, emptyBlockAfter: 500ms }
ledger:
  market: { segments: 2, samples: 2, beaconMembers: 2, leaseBlocks: 12, sweepBlocks: 8 }
market:
  jobs: 0
  workerStake: 100000
  strategies: { workers: { lazy: 1 } }
  tactics: { patient: false, cautious: false }
requesters:
  tables: { shapes: { dataset: 'images:data/shapes' } }
network: { profile: lan }
operate:
  - at: 1s
    name: market.post
    input:
      { name: cnn, table: shapes, providers: 4, queue: true,
        layers: [conv 4 3, relu, maxpool all, dense 2], batch: 4, steps: 192 }
  # The chaos may have swallowed that call, so it is repeated afterwards.
  - at: 27s
    name: market.post
    input:
      { name: cnn, table: shapes, providers: 4, queue: true,
        layers: [conv 4 3, relu, maxpool all, dense 2], batch: 4, steps: 192 }
    expect: answered
  - { at: { observe: job-concluded, after: 3s }, name: market.model, input: { job: cnn }, expect: answered }
chaos:
  until: 25s
  strikes: 4..16
  lasting: 50ms..2s
  atOnce: { validator: 1, requester: all, provider: all, auditor: all }
  kinds: [kill, powerOff, pause, partition, link, tornWrites]
  at: [post-accepted, piece-posted, training-begun, job-closed, piece-concluded, round-averaged]
limits: { virtualTime: 200s, afterCalls: 500ms }
expect:
  - always: no requester funds the same work twice
  - always: every round averages the settled pieces of all shards
  - always: profit accounts agree with the balances
  - eventually: every job of a present requester is settled
  - atEnd: { jobAccuracy: '>= 0.9' }
