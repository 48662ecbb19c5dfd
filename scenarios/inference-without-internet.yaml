# yaml-language-server: $schema=../scenario.schema.json
name: inference-without-internet
about: >-
  A client asks a language model through a tunnel. Its uplink dies in the middle of the sentence, and the session moves
  to a mesh of three phones. Each seed draws further faults for those. The text is that of one machine.
nodes: { inference-client: 1, layer-server: 2, tunnel-client: 1, tunnel-server: 1, gateway: 2, phone: 3 }
machines:
  - { inference-client: 0, tunnel-client: 0, phone: 0 }
  - [layer-server-00, layer-server-01, tunnel-server-00, gateway-01, phone-02]
carry:
  - { nodes: inference-client, over: tunnels }
  # The second route is a passenger of the mesh.
  - { nodes: { id: gateway-01 }, over: mesh }
inference:
  model: tiny
  cacheTokens: 128
  weightsOn: [0, 1]
  patience: 2m
  requests:
    - { at: 3s, prompt: An orrery is, tokensMax: 12 }
placement:
  servers: { layer-server-00: { layers: [0, 8] }, layer-server-01: { layers: [0, 8] } }
tunnels:
  policy: performance-first
  routes:
    - { name: uplink }
    - { name: mesh, needsInternet: false }
mesh: { neighbours: line }
network: { latency: { logNormal: { median: 10ms, sigma: 0.2 } } }
radio: { latency: 25ms, loss: 1%, bandwidth: 1Mbit/s }
faults:
  - { id: uplink-dies, at: { observe: inference-token, where: { index: 3 } }, partition: [{ id: gateway-00 }, rest] }
# No kills: the crash of an end would end the session.
chaos:
  until: 6s
  strikes: 1..3
  atOnce: { phone: all }
  kinds: [pause, slow, partition, gate, link, clock]
  at: [tunnel-moved, inference-token]
limits: { virtualTime: 5m }
expect:
  - always: nothing goes around the carrier
  - always: every released token is what one machine computes
  - always: no session of a tunnel ends
  - sometimes: a session left the internet
  - eventually: every request for tokens is completed
