name: live
about: The counter as real nodes. It is killed once and comes back on its records.
roles: { counter: ./counter-role.ts, counter-client: ./counter-client.ts }
nodes: { counter: 1, counter-client: 2 }
counter: { increments: 3, repeatAfter: 3s }
faults:
  - { id: crash, at: { observe: increment-answered }, kill: { id: counter-00 }, restart: 200ms }
expect:
  - always: each total is given once
  - sometimes: an increment was answered
