name: counting
about: Three clients count on one counter. It crashes once and comes back, and no increment is lost or counted twice.
roles: { counter: ./counter-role.ts, counter-client: ./counter-client.ts }
nodes: { counter: 1, counter-client: 3 }
counter: { increments: 5, repeatAfter: 300ms }
network: { profile: wan }
faults:
  - { id: crash, at: 400ms, kill: { id: counter-00 }, restart: 1s }
expect:
  - always: each total is given once
  - sometimes: an increment was repeated
