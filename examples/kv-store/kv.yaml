# Three members serve a drawn workload while each seed draws its own faults.
name: kv
roles: { store: ./store.ts }
nodes: { store: 3 }
store: { snapshotEvery: 20 }
workload: { clients: 6, every: 300ms, from: 2s, until: 20s, timeout: 1s, mix: { get: 4, put: 3, delete: 1 } }
linearizable: { model: key-value, ignore: [add, remove] }
chaos: { until: 18s, atOnce: { store: 2 }, aim: { store: leader }, lasting: 1s..6s }
expect:
  - always: linearizable
  - sometimes: elected
