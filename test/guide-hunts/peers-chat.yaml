name: peers-chat
about: >-
  systems/peers/README.md and operations.md: three friends chat in one group.
nodes: { peer: 3 }
sessions: { mode: ratchet }
chat: { groups: 1, members: 3, messages: 5 }
disk: { save: 100ms }
chaos:
  until: 10s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { peer: all }
finally: { settle: 3m }
expect:
  - eventually: every chat message reaches every member
