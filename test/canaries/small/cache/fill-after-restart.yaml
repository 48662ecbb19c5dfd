name: cache-fill-after-restart
about: A fill is overtaken by an invalidation and a restart, and the cache serves it.
roles: { store: ./cache.ts, front: ./cache.ts }
nodes: { store: 1, front: 2 }
cache: { bug: fill-after-restart }
workload: { clients: 3, every: 150ms, timeout: 500ms, mix: { write: 1, read: 4 } }
chaos: { until: 8s, atOnce: { front: 1 } }
expect:
  - always: linearizable
limits: { virtualTime: 11s }
