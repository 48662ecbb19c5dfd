# Source: ZOOKEEPER-4643, https://issues.apache.org/jira/browse/ZOOKEEPER-4643
name: zab-epoch-before-history
about: A follower saves the new epoch before the history, so after a crash its old history wins an election.
roles: { server: ./zab.ts, client: ./zab.ts }
nodes: { server: 3, client: 2 }
zab: { bug: epoch-before-history }
chaos:
  until: 7s
  atOnce: { server: 1 }
  # No torn writes: Zab assumes that a crash damages nothing that was saved.
  kinds: [kill, powerOff, pause, slow, partition, gate, link, disk, clock]
expect:
  - always: servers deliver the same transactions
  - eventually: a client completes its writes
limits: { virtualTime: 60s }
