# Source: KAFKA-6361 and KIP-279, "Fix log divergence between leader and follower after fast leader fail over", 2018.
name: kafka-fast-failover
about: After two quick changes of leader, a follower cuts its log at the end of the wrong epoch and keeps other records.
roles: { broker: ./kafka.ts, controller: ./controller.ts, producer: ./kafka.ts }
nodes: { broker: 3, controller: 1, producer: 2 }
kafka: { bug: fast-failover }
chaos:
  until: 7s
  atOnce: { broker: 1 }
  # No faults of disks: the protocol assumes that a broker stops when its disk fails.
  kinds: [kill, powerOff, pause, slow, partition, gate, link, clock]
expect:
  - always: logs agree below the high watermark
  - eventually: all records of a producer are acknowledged
limits: { virtualTime: 60s }
