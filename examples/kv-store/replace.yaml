# A new node joins, catches up from a snapshot, and takes the place of a founder. Then another founder dies.
name: replace
roles: { store: ./store.ts }
nodes: { store: 4 }
store: { snapshotEvery: 10 }
workload: { clients: 3, every: 200ms, from: 4s, until: 20s, mix: { get: 1, put: 1 } }
linearizable: { model: key-value, ignore: [add, remove] }
operate:
  - { at: 5s, node: store-00, name: put, input: { key: motto, value: festina lente }, expect: answered }
  - { at: 9s, node: { store: leader }, name: add, input: { member: store-03 }, expect: answered }
  - { node: store-01, name: remove, input: { member: store-00 }, expect: answered }
  - { at: 25s, node: store-03, name: get, input: { key: motto }, expect: { result: festina lente } }
faults:
  - { id: newcomer, at: 8s, join: { id: store-03 } }
  - { id: retired, at: 13s, leave: { id: store-00 } }
  - { id: crash, at: 16s, kill: { id: store-01 } }
expect:
  - always: linearizable
  - sometimes: snapshot-installed
