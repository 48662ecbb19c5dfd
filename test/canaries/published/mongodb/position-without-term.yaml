# Source: jira.mongodb.org/browse/SERVER-22136, as described in github.com/visualzhou/mongo-repl-tla.
# Held out
name: mongodb-position-without-term
about: A secondary votes for a new primary, then pulls from the old one and helps it to commit a write that is lost.
roles: { member: ./mongodb.ts, client: ./mongodb.ts }
nodes: { member: 3, client: 2 }
network: { mtu: 60 KiB } # a rollback fetches the whole oplog
mongodb: { bug: position-without-term }
chaos: { until: 8s, atOnce: { member: 1 } }
expect:
  - always: no committed entry is replaced
  - eventually: a write is acknowledged after 9 s
limits: { virtualTime: 1m }
