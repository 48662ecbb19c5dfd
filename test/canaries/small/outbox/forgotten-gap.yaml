name: outbox-forgotten-gap
about: A consumer books a payment out of order, restarts, and books it again.
roles: { producer: ./outbox.ts, consumer: ./outbox.ts }
nodes: { producer: 1, consumer: 1 }
outbox: { bug: forgotten-gap }
chaos: { until: 8s, atOnce: { producer: 1, consumer: 1 }, kinds: [kill, powerOff, pause, partition, gate, link, disk] }
expect:
  - always: a payment is booked once
  - sometimes: booked
limits: { virtualTime: 12s }
