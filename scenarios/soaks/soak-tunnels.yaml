# yaml-language-server: $schema=../../scenario.schema.json
name: soak-tunnels
about: A client sends messages through a tunnel with two routes.
nodes: { tunnel-client: 1, tunnel-server: 1, gateway: 2 }
tunnels:
  routes: [{ name: websocket, costPerMb: 1 }, { name: http2, costPerMb: 2 }]
  probeEvery: 3s
  probeSpareEvery: 10s
  silenceFloor: 2s
  giveUpAfter: 15s
  keyUpdate: { every: 5m }
  workload: { flows: 2, messages: 1000000, every: 4s }
expect:
  - always: no session of a tunnel ends
  - sometimes: tunnel-read
