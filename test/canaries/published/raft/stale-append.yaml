# Source: J. Gjengset, "Students' Guide to Raft", 2016, thesquareplanet.com/blog/students-guide-to-raft.
name: raft-stale-append
about: A late AppendEntries makes a follower cut off entries that it has acknowledged.
roles: { server: ./raft.ts, client: ./clients.ts }
nodes: { server: 3, client: 2 }
raft: { bug: stale-append }
chaos: { until: 8s, atOnce: { server: 1 } }
expect:
  - always: servers apply the same command at each index
  - eventually: a client has all its commands applied
limits: { virtualTime: 1m }
