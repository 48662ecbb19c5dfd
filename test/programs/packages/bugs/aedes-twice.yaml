name: aedes-twice
about: A subscriber's connection is reset. The broker then repeats QoS 2 messages whose handshakes ended long before.
roles:
  server: { program: ./aedes/server.mjs }
  publisher: { program: ./aedes/publisher.mjs }
  client: { program: ./aedes/client.mjs }
nodes: { server: 1, publisher: 1, client: 1 }
faults:
  - { id: reset, at: 4500ms, for: 800ms, link: { from: { client: all }, to: { server: all }, break: 100% } }
expect:
  - eventually: recovered
limits: { virtualTime: 12s }
