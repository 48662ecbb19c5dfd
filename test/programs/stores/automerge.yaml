name: automerge
about: A node loses power a moment after it has stored its data.
roles:
  store: { program: ./automerge.mjs }
nodes: { store: 1 }
faults: [{ id: outage, at: 2s, powerOff: { store: 1 }, restart: 1s }]
expect:
  - sometimes: recovered
limits: { virtualTime: 5s }
