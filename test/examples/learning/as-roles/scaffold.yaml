name: scaffold
about: Eight devices with different digits correct their drift by control variates, while nodes crash or straggle.
roles: { server: ./scaffold.ts, device: ./scaffold.ts }
nodes: { server: 1, device: 8 }
training: { dataset: digits, partition: dirichlet, alpha: 0.1, model: softmax, rounds: 8, localSteps: 10, rate: 0.03, momentum: 0 }
# Each seed draws other faults within these bounds.
chaos: { until: 4s, atOnce: { server: 1, device: 2 }, kinds: [kill, pause, partition], lasting: 100ms..2s }
expect:
  - sometimes: round-finished
  - atEnd: { accuracy: ">= 0.65" }
