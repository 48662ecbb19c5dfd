# Held out
name: termination-single-wave
about: A task moves during a poll, so that every worker answers that it is idle.
roles: { detector: ./termination.ts, worker: ./termination.ts }
nodes: { detector: 1, worker: 3 }
termination: { bug: single-wave }
chaos: { until: 8s, atOnce: { worker: 1 }, kinds: [pause, partition, gate, link] }
expect:
  - always: no work follows termination
  - sometimes: terminated
limits: { virtualTime: 12s }
