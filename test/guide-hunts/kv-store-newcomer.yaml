name: kv-store-newcomer
about: >-
  guides/kv-store.md: a fourth member joins, and catches up from a snapshot.
roles: { store: ../../examples/kv-store/store.ts }
nodes: { store: 4 }
store: { snapshotEvery: 10, doubleWrite: true }
workload: { clients: 3, every: 200ms, from: 4s, until: 30s, timeout: 2s, mix: { get: 1, put: 1 } }
linearizable: { model: key-value, ignore: [add, remove] }
operate:
  - { at: 9s, node: store-00, name: add, input: { member: store-03 } }
  # The chaos may have swallowed that call.
  - { at: 35s, node: store-00, name: add, input: { member: store-03 } }
faults:
  - { id: newcomer, at: 8s, join: { id: store-03 } }
disk: { save: 50ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { store: all }
finally: { settle: 10s }
expect:
  - eventually: recovers
    with: { ignore: [add] }
  - always: linearizable
