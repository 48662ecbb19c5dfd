name: rolling-upgrade
about: Upgrades the members of a store one after another, under clients that retry, and makes a hunt accept one failure.
roles: { store: ../kv-store/store.ts }
nodes: { store: 3 }
# A leader answers reads by itself, which is fast, but wrong if it has just been replaced.
store: { localReads: true }
workload:
  clients: 4
  every: 200ms
  from: 2s
  until: 12s
  timeout: 1s
  generator: ./read-then-write.ts
  # A call that gets no answer is made again at the next member.
  retries: 2
  failover: true
linearizable: { model: key-value, ignore: [add, remove] }
faults:
  # Name the file of your new version here.
  - { id: roll, at: 3s, upgrade: { nodes: { store: all }, to: ../kv-store/store.ts, down: 200ms, every: 1500ms } }
chaos:
  until: 12s
  aim: { store: leader }
  kinds: [pause, partition]
  lasting: 1s..4s
  atOnce: { store: 2 }
  # A third of the faults strike several members at once.
  together: 33%
# A hunt counts this failure, and goes on to look for others.
knownFailures:
  - expectation: linearizable
    message: get(
    because: Local reads may be stale until the leader has a lease.
    endsRun: false
expect:
  - always: linearizable
