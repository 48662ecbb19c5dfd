# Source: github.com/basho/machi/issues/60, 2016.
# The thread describes this case as unfinished work, and reports no observed failure.
name: chain-replication-partial-write-kept
about: A repair does not undo a write that only the old head has, so the value appears and later vanishes.
roles:
  replica: ./chain-replication.ts
  master: ./chain-replication.ts
  gateway: ./chain-replication.ts
nodes: { replica: 3, master: 1, gateway: 1 }
workload: { clients: 5, calls: 250, keys: 10, mix: { get: 4, put: 1 }, timeout: 1s }
chain-replication: { bug: partial-write-kept }
chaos: { until: 8s, atOnce: { replica: 2 } }
expect:
  - always: linearizable
  - eventually: 150 calls are answered
limits: { afterCalls: 1s }
