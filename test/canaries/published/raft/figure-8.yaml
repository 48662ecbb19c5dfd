# Source: D. Ongaro, J. Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014, Figure 8.
name: raft-figure-8
about: A leader commits an entry of an older term by counting its replicas, and a later leader overwrites it.
roles: { server: ./raft.ts, client: ./clients.ts }
nodes: { server: 3, client: 2 }
raft: { bug: figure-8 }
chaos: { until: 8s, atOnce: { server: 1 } }
expect:
  - always: servers apply the same command at each index
  - eventually: a client has all its commands applied
limits: { virtualTime: 1m }
