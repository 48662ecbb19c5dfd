name: undici-paused-parser
about: A server closes its connection while the reader of the answer is busy. Version 8.4.0 crashes the process.
roles:
  server: { program: ./undici/server.mjs }
  client: { program: ./undici/client.mjs }
nodes: { server: 1, client: 1 }
expect:
  - eventually: recovered
limits: { virtualTime: 20s }
