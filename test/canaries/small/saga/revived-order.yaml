# Held out
name: saga-revived-order
about: A late retry reserves stock for an order that was cancelled.
roles: { shop: ./saga.ts, depot: ./saga.ts }
nodes: { shop: 1, depot: 2 }
saga: { bug: revived-order }
chaos: { until: 8s, atOnce: { depot: 1 }, kinds: [kill, powerOff, pause, partition, gate, link, disk] }
expect:
  - always: no cancelled order holds stock after 10 s
  - sometimes: audited
limits: { virtualTime: 12s }
