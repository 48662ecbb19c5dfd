name: racer
roles: { racer: ./racer.ts }
nodes: { racer: 2 }
chaos: { until: 5s, atOnce: { racer: 1 }, kinds: [link] }
expect:
  - always: nothing is wrong
  - eventually: recovers
    with: { progress: checked }
