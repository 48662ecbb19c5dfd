name: y-websocket-presence
about: An editor connects again after a reset. The others take it for absent, though they get its edits.
roles:
  server: { program: ./y-websocket/server.mjs }
  client: { program: ./y-websocket/client.mjs }
nodes: { server: 1, client: 1 }
faults:
  - { id: reset, at: 3s, for: 250ms, link: { from: all, to: all, break: 100% } }
expect:
  - eventually: recovered
limits: { virtualTime: 20s }
