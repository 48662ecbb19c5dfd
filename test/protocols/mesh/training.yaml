name: training-over-mesh
about: Two workers train with an aggregator that is two and three links away.
nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 2, phone: 4 }
training: { model: bowl, dimensions: 500, rounds: 2 }
machines:
  - { bootstrap: 0, aggregator: 0, client: 0, phone: 0 }
  - { worker: 0..1, phone: 2..3 }
mesh: { neighbours: line }
radio: { latency: 25ms, bandwidth: 1Mbit/s }
carry:
  - { nodes: worker, over: mesh }
expect:
  - always: nothing goes around the carrier
  - eventually: training finished
