name: d-psgd
about: Six peers on a ring train without a server, while some of them crash or straggle.
roles: { member: ./d-psgd.ts }
nodes: { member: 6 }
training: { dataset: digits, model: softmax, rounds: 8, localSteps: 10, momentum: 0, rate: 0.05 }
# Each seed draws other faults within these bounds.
chaos: { until: 4s, atOnce: { member: 2 }, kinds: [kill, pause, partition], lasting: 100ms..2s }
expect:
  - always: a peer mixes only with peers that have reached its round
  - sometimes: mixed
  - atEnd: { accuracy: ">= 0.6" } # Of one peer, which faults may have cut off. A guess scores 0.1.
