name: fedproto
about: Six devices with different digits share only prototypes, in PyTorch, while nodes crash or straggle.
roles: { server: ./fedproto.ts, device: ./fedproto.ts }
nodes: { server: 1, device: 6 }
fedproto: { lambda: 1 }
training:
  { dataset: digits, partition: dirichlet, alpha: 0.3, clientTest: 20%, trainer: python3 fedproto.py, rounds: 8, localSteps: 10, rate: 0.03 }
# Each seed draws other faults within these bounds.
chaos: { until: 4s, atOnce: { server: 1, device: 2 }, kinds: [kill, pause, partition], lasting: 100ms..2s }
expect:
  - sometimes: model-evaluated
  - atEnd: { personalAccuracy: ">= 0.7" }
