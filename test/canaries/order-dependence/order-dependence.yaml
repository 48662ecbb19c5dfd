name: order-dependence
about: Two summers hear the same numbers in two orders. Added as they come, they make two sums.
roles: { summer: ./summer.ts, source: ./source.ts }
nodes: { summer: 2, source: 2 }
network: { profile: wan }
chaos: { until: 4s, kinds: [pause, slow, gate], atOnce: { summer: 1, source: 1 }, strikes: 1..4, lasting: 50ms..400ms }
expect:
  - always: all summers come to the same sum
  - sometimes: a sum was told
limits: { virtualTime: 60s }
