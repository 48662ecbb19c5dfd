name: compaction-mixed-snapshots
about: The log is compacted during the transfer of a snapshot, and a follower joins the chunks of two.
roles: { primary: ./compaction.ts, follower: ./compaction.ts }
nodes: { primary: 1, follower: 2 }
compaction: { bug: mixed-snapshots }
workload: { clients: 2, every: 400ms, until: 8s }
chaos: { until: 8s, atOnce: { follower: 1 } }
expect:
  - always: the copies agree after 12 s
limits: { virtualTime: 14s }
