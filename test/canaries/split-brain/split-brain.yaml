name: split-brain
about: Three candidates elect a leader. One that takes silence for consent leads beside another.
roles: { candidate: ./candidate.ts }
nodes: { candidate: 3 }
network: { profile: wan }
chaos: { until: 10s, kinds: [partition, gate, pause, link], atOnce: { candidate: 2 }, strikes: 3..8, lasting: 1s..4s }
expect:
  - always: one candidate leads a term
  - sometimes: somebody leads
limits: { virtualTime: 60s }
