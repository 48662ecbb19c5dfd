name: mirror
roles: { store: ../../../checker/actors/mirrored-store.ts }
nodes: { store: 2 }
workload: { clients: 1 }
expect:
  - always: linearizable
