name: carried-training
about: Three workers train over a carrier of plain datagrams.
roles: { courier: ./courier.ts }
nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 3, courier: 4 }
training: { dataset: digits, model: mlp, rounds: 3 }
machines:
  - { worker: 0..2, courier: 0..2 }
  - { bootstrap: 0, aggregator: 0, client: 0, courier: 3 }
carry:
  - { nodes: worker, over: couriers }
expect:
  - always: nothing goes around the carrier
  - eventually: training finished
