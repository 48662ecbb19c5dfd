name: push-sum
about: Six peers train on a directed graph, while some of them crash or straggle.
roles: { pusher: ./push-sum.ts }
nodes: { pusher: 6 }
training: { dataset: digits, model: softmax, rounds: 8, localSteps: 10, momentum: 0, rate: 0.05 }
# Each seed draws other faults within these bounds.
chaos: { until: 4s, atOnce: { pusher: 2 }, kinds: [kill, pause, partition], lasting: 100ms..2s }
expect:
  - always: mass is conserved
  - sometimes: booked
  - atEnd: { accuracy: ">= 0.6" } # Of one peer, which faults may have cut off. A guess scores 0.1.
