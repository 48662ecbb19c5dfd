name: socket-io-lost-ack
about: A connection is reset during calls. In version 4.7.4 of the client, their promises never settle.
roles:
  server: { program: ./socket-io/server.mjs }
  client: { program: ./socket-io/client.mjs }
nodes: { server: 1, client: 1 }
faults:
  - { id: reset, at: 3s, for: 250ms, link: { from: all, to: all, break: 100% } }
expect:
  - eventually: recovered
limits: { virtualTime: 20s }
