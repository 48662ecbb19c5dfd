name: moon
about: Six devices with different digits train by a contrastive loss in TensorFlow.js, while nodes crash or straggle.
roles: { server: ./moon.ts, device: ./moon.ts }
nodes: { server: 1, device: 6 }
moon: { mu: 1 }
training: { dataset: digits, partition: dirichlet, alpha: 0.5, model: mlp, hidden: 32, rounds: 8, localSteps: 10, rate: 0.03 }
# Each seed draws other faults within these bounds.
chaos: { until: 4s, atOnce: { server: 1, device: 2 }, kinds: [kill, pause, partition], lasting: 100ms..2s }
expect:
  - sometimes: round-finished
  - atEnd: { accuracy: ">= 0.7" }
