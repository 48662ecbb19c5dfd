# Source: Zave, "Using Lightweight Modeling to Understand Chord", ACM SIGCOMM CCR 42(2), 2012, figure 6.
name: chord-dead-successor
about: A member that stabilizes replaces its only live successor by a failed member, and is cut off from the ring.
roles: { base: ./chord.ts, peer: ./chord.ts }
nodes: { base: 4, peer: 2 }
chord: { bug: dead-successor }
chaos: { until: 7s, atOnce: { peer: 1 } }
expect:
  - always: every member keeps a live successor
  - eventually: the members end in one ordered ring
limits: { virtualTime: 12s }
