name: probe
roles: { probe: ./small-roles.ts }
nodes: { probe: 2 }
chaos: { until: 5s, atOnce: { probe: 1 }, kinds: [pause] }
expect:
  - sometimes: done
