name: ditto
about: Eight devices with different digits train a shared model and a personal one each, while nodes crash or straggle.
roles: { server: ./ditto.ts, device: ./ditto.ts }
nodes: { server: 1, device: 8 }
ditto: { lambda: 0.1 }
training: { dataset: digits, partition: dirichlet, alpha: 0.1, clientTest: 20%, model: softmax, rounds: 8, localSteps: 10, momentum: 0 }
# Each seed draws other faults within these bounds.
chaos: { until: 4s, atOnce: { server: 1, device: 2 }, kinds: [kill, pause, partition], lasting: 100ms..2s }
expect:
  - always: a device goes on from the last personal model that it has saved
  - sometimes: personalised
  - atEnd: { personalAccuracy: ">= 0.87" }
