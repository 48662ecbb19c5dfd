name: gossipsub-closed-stream
about: The same subscriber dials once more when it hears nothing. Version 15.0.23 keeps the closed stream, and opens no other.
roles:
  server: { program: ./gossipsub/server.mjs, env: { BUG: closed-stream } }
  client: { program: ./gossipsub/client.mjs, env: { BUG: closed-stream } }
nodes: { server: 1, client: 1 }
network: { profile: lan }
faults:
  - { id: reboot, at: 4500ms, powerOff: { id: client-00 }, restart: 500ms }
expect:
  - eventually: recovered
limits: { virtualTime: 20s }
