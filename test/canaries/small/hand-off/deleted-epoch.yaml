name: hand-off-deleted-epoch
about: A server passes a shard on, restarts, and takes the same offer a second time.
roles: { server: ./hand-off.ts }
nodes: { server: 3 }
hand-off: { bug: deleted-epoch }
chaos: { until: 8s, atOnce: { server: 1 }, kinds: [kill, powerOff, pause, partition, gate, link, disk] }
expect:
  - always: no former owner serves the shard
  - sometimes: served
limits: { virtualTime: 12s }
