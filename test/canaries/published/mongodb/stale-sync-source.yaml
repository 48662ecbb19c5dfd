# Source: jira.mongodb.org/browse/SERVER-27149.
# Held out
name: mongodb-stale-sync-source
about: A secondary syncs from a deposed primary whose last timestamp is higher, and rolls back committed entries.
roles: { member: ./mongodb.ts, client: ./mongodb.ts }
nodes: { member: 3, client: 2 }
network: { mtu: 60 KiB } # a rollback fetches the whole oplog
mongodb: { bug: stale-sync-source }
chaos: { until: 8s, atOnce: { member: 1 } }
expect:
  - always: no committed entry is replaced
  - eventually: a write is acknowledged after 9 s
limits: { virtualTime: 1m }
