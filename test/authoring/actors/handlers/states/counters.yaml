name: counters
roles: { primary: ./counters.ts, backup: ./counters.ts }
nodes: { primary: 1, backup: 2 }
properties: ./invariants.ts
network: { latency: 2ms }
disk: { save: 80ms }
expect:
  - always: no backup is ahead
  - sometimes: copied
limits: { virtualTime: 2s }
