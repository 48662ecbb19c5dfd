name: ids
about: Three clients get ids from a server while nodes crash and links fail.
roles: { server: ../src/ids.ts, client: ../src/ids.ts }
nodes: { server: 1, client: 3 }
network: { profile: lan }
disk: { save: 20ms }
# Each seed draws other faults within these bounds.
chaos:
  until: 2s
  atOnce: { server: 1, client: 1 }
  strikes: 4..8
  lasting: 100ms..500ms
  recovery: 100ms
  kinds: [kill, pause, partition, link]
expect:
  - always: no id is granted twice
  - sometimes: granted
  - eventually: recovers # After the faults, every client finishes.
