name: hierarchical
about: Fifteen devices train under three edges. Two devices lie, two die, and the cloud restarts.
draws: 5
roles: { cloud: ./hierarchical.ts, edge: ./hierarchical.ts, device: ./hierarchical.ts }
nodes: { cloud: 1, edge: 3, device: 15 }
training: { dataset: digits, model: softmax, rounds: 8, aggregate: median, byzantine: 1 }
wrap: { device: { who: 0..1, as: ipm, factor: 10 } }
faults:
  - { id: two-die, at: round 3, kill: { device: 13..14 } }
  - { id: cloud-restarts, at: round 5, kill: { cloud: 1 }, restart: 500ms }
expect:
  - sometimes: round-finished
  - atEnd: { accuracy: ">= baseline - 0.05" }
