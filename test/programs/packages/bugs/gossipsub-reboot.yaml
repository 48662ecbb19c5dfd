name: gossipsub-reboot
about: A subscriber loses power, and dials again while its old connection is half open. It hears nothing more.
roles:
  server: { program: ./gossipsub/server.mjs, env: { BUG: reboot } }
  client: { program: ./gossipsub/client.mjs }
nodes: { server: 1, client: 1 }
network: { profile: lan }
faults:
  - { id: reboot, at: 4500ms, powerOff: { id: client-00 }, restart: 500ms }
expect:
  - eventually: recovered
limits: { virtualTime: 20s }
