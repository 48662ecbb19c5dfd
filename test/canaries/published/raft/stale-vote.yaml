# Source: github.com/andreev-io/little-raft/issues/44, 2025.
name: raft-stale-vote
about: A candidate counts a vote of its previous election, and leads without the committed entries.
roles: { server: ./raft.ts, client: ./clients.ts }
nodes: { server: 3, client: 2 }
raft: { bug: stale-vote }
chaos: { until: 8s, atOnce: { server: 1 } }
expect:
  - always: servers apply the same command at each index
  - eventually: a client has all its commands applied
limits: { virtualTime: 1m }
