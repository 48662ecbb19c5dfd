name: kafka-fast-failover-witness
about: The partition changes its leader twice before the first of them has cut its log.
roles: { broker: ./kafka.ts, controller: ./controller.ts, producer: ./kafka.ts }
nodes: { broker: 3, controller: 1, producer: 2 }
kafka: { bug: fast-failover }
faults:
  # broker-01 leads epoch 2. broker-00 catches up, and at 3 s gets the partition back as its preferred leader.
  - { id: preferred-leader-restarts, at: 1s, kill: { id: broker-00 }, restart: 900ms }
  # The last records of epoch 2 do not reach broker-00, and broker-01 cannot ask where to cut them.
  - id: handover-unheard
    at: 2700ms
    for: 1500ms
    link: { from: { id: broker-01 }, to: { id: broker-00 }, hold: true }
  # In epoch 3, broker-00 appends the record of the other producer at the same offset.
  - id: producer-unheard
    at: 2700ms
    for: 1s
    link: { from: { id: producer-01 }, to: { id: broker-00 }, hold: true }
  # broker-01 leads epoch 4, and has no record of epoch 3 when broker-00 asks for its end.
  - { id: preferred-leader-dies, at: 3600ms, kill: { id: broker-00 }, restart: 1s }
expect:
  - always: logs agree below the high watermark
  - eventually: all records of a producer are acknowledged
limits: { virtualTime: 60s }
