name: anti-entropy-reused-number
about: A replica passes on an addition, loses it in a crash, and gives its number to another.
roles: { replica: ./anti-entropy.ts }
nodes: { replica: 3 }
anti-entropy: { bug: reused-number }
workload: { clients: 2, every: 400ms, until: 8s }
chaos: { until: 8s, atOnce: { replica: 1 }, kinds: [kill, powerOff, pause, partition, gate, link, disk] }
expect:
  - always: the copies agree after 12 s
limits: { virtualTime: 14s }
