name: two-phase-forgotten-refusal
about: A participant tells a peer to abort, restarts, and votes yes.
roles: { coordinator: ./two-phase.ts, participant: ./two-phase.ts }
nodes: { coordinator: 1, participant: 3 }
two-phase: { bug: forgotten-refusal }
chaos: { until: 8s, atOnce: { coordinator: 1, participant: 1 }, kinds: [kill, powerOff, pause, partition, gate, link, disk] }
expect:
  - always: a transaction has one outcome
  - sometimes: ended
limits: { virtualTime: 12s }
