name: chat
about: The members of a chat over socket.io end with the same lines in the same order.
roles:
  server: { program: ./chat/server.mjs }
  member: { program: ./chat/member.mjs }
nodes: { server: 1, member: 3 }
faults:
  - { id: split, at: 4s, for: 7s, partition: [{ member: 0..1 }, rest] }
  - { id: pause, at: 14s, for: 5s, pause: { id: server-00 } }
  - { id: resets, at: 19s, for: 5s, link: { from: all, to: all, break: 20% } }
expect:
  - eventually: result
limits: { virtualTime: 70s }
