name: live
about: The server of ids as a real node. It is killed once and comes back on its records.
draws: 2
roles: { server: ../src/ids.ts, client: ../src/ids.ts }
nodes: { server: 1, client: 1 }
faults:
  - { id: crash, at: { observe: granted }, kill: { id: server-00 }, restart: 200ms }
expect:
  - always: no id is granted twice
  - sometimes: granted
