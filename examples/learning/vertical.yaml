name: vertical
about: Three parties with a strip of each image train a split network with a server that has the labels, while nodes crash.
roles: { server: ./vertical.ts, party: ./vertical.ts }
nodes: { server: 1, party: 3 }
training: { dataset: digits, partition: vertical, labelsAt: server, model: mlp, hidden: 32, rounds: 80, localSteps: 1, batch: 64, rate: 0.2, momentum: 0 }
# Each seed draws other faults within these bounds.
chaos: { until: 4s, atOnce: { server: 1, party: 2 }, kinds: [kill, pause, partition], lasting: 100ms..2s }
expect:
  - always: a party keeps each step on which the server has built
  - sometimes: stepped
  - atEnd: { accuracy: ">= 0.85" }
