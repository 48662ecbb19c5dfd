# Source: D. Ongaro, "bug in single-server membership changes", raft-dev, July 2015.
name: raft-membership-change
about: Leaders of two terms each remove a server, and their majorities do not overlap.
roles: { server: ./raft.ts, client: ./clients.ts, operator: ./clients.ts }
nodes: { server: 4, client: 2, operator: 1 }
raft: { bug: membership-change }
chaos: { until: 8s, atOnce: { server: 1 } }
expect:
  - always: servers apply the same command at each index
  - eventually: a client has all its commands applied
limits: { virtualTime: 1m }
