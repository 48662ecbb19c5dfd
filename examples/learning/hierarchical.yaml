name: hierarchical
about: Twelve devices train under three edges, while nodes crash or straggle. One device lies.
roles: { cloud: ./hierarchical.ts, edge: ./hierarchical.ts, device: ./hierarchical.ts }
nodes: { cloud: 1, edge: 3, device: 12 }
hierarchy: { period: 2 }
training: { dataset: digits, model: softmax, rounds: 8, localSteps: 10, momentum: 0, aggregate: median, byzantine: 1 }
wrap: { device: { who: 0..0, as: sign-flip } }
# Each seed draws other faults within these bounds.
chaos: { until: 4s, atOnce: { cloud: 1, edge: 1, device: 3 }, kinds: [kill, pause, partition], lasting: 100ms..2s }
expect:
  - always: the cloud weighs an edge by the rows of that round's devices
  - sometimes: averaged
  - atEnd: { accuracy: ">= 0.8" }
