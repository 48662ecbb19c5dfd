name: kv-store
about: >-
  guides/kv-store.md: three members serve six clients, and one member may die.
roles: { store: ../../examples/kv-store/store.ts }
nodes: { store: 3 }
store: { snapshotEvery: 20, doubleWrite: true }
workload: { clients: 6, every: 300ms, from: 2s, until: 30s, timeout: 2s, mix: { get: 4, put: 3, delete: 1 } }
linearizable: { model: key-value, ignore: [add, remove] }
disk: { save: 50ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { store: all }
  dead: { store: 1 }
finally: { settle: 10s }
expect:
  - eventually: recovers
  - always: linearizable
