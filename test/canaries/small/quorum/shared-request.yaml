# Held out
name: quorum-shared-request
about: A late answer to a query counts as a stored copy, and a read misses the write.
roles: { replica: ./quorum.ts, caller: ./quorum.ts }
nodes: { replica: 3, caller: 2 }
quorum: { bug: shared-request }
chaos: { until: 8s, atOnce: { replica: 2 }, kinds: [kill, powerOff, pause, partition, gate, link, disk] }
expect:
  - always: no operation returns a stale version
  - sometimes: returned
limits: { virtualTime: 12s }
