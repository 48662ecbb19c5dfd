# Source: ZOOKEEPER-4646, https://issues.apache.org/jira/browse/ZOOKEEPER-4646
name: zab-ack-before-history
about: A follower acknowledges a new leader before it has saved the history, so a crash loses committed transactions.
roles: { server: ./zab.ts, client: ./zab.ts }
nodes: { server: 3, client: 2 }
zab: { bug: ack-before-history }
chaos:
  until: 7s
  atOnce: { server: 1 }
  # No torn writes: Zab assumes that a crash damages nothing that was saved.
  kinds: [kill, powerOff, pause, slow, partition, gate, link, disk, clock]
expect:
  - always: servers deliver the same transactions
  - eventually: a client completes its writes
limits: { virtualTime: 60s }
