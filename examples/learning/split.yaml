name: split
about: Four devices take turns with the lower layer of a model whose upper layer is the server's, while nodes crash or straggle.
roles: { server: ./split.ts, device: ./split.ts }
nodes: { server: 1, device: 4 }
training: { dataset: digits, model: mlp, hidden: 32, rounds: 4, localSteps: 10, rate: 0.1, momentum: 0 }
# Each seed draws other faults within these bounds.
chaos: { until: 4s, atOnce: { server: 1, device: 2 }, kinds: [kill, pause, partition], lasting: 100ms..2s }
expect:
  - sometimes: round-finished
  - atEnd: { accuracy: ">= 0.8" }
