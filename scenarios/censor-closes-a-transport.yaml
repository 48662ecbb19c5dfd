# yaml-language-server: $schema=../scenario.schema.json
name: censor-closes-a-transport
about: A censor silences the route in use, and then the next in one direction. Others probe, garble or ask for a login. Nothing is lost.
nodes: { tunnel-client: 1, tunnel-server: 1, gateway: 5 }
network: { latency: { logNormal: { median: 15ms, sigma: 0.2 } } }
tunnels:
  policy: cost-aware
  routes:
    - { name: hotel-wifi, costPerMb: 0 }
    - { name: websocket, costPerMb: 1 }
    - { name: http2, costPerMb: 2 }
    - { name: events, costPerMb: 3 }
    - { name: dns, costPerMb: 4 }
  retryAfter: 2s
  giveUpAfter: 3s # so that the client soon closes a silent link, and dials the next route
  workload: { flows: 2, messages: 40, every: 300ms }
wrap:
  gateway:
    - { ids: [gateway-00], as: captive-portal }
    - { ids: [gateway-01], as: active-prober }
    - { ids: [gateway-03], as: frame-garbler }
faults:
  - id: websocket-up
    at: { observe: tunnel-moved, where: { to: websocket }, after: 3s }
    gate: { from: { tunnel-client: all }, to: { id: gateway-01 } }
  - id: websocket-down
    at: { observe: tunnel-moved, where: { to: websocket }, after: 2700ms }
    gate: { from: { id: gateway-01 }, to: { tunnel-client: all } }
  - id: http2-down
    at: { observe: tunnel-moved, where: { from: websocket, to: http2 }, after: 2s }
    gate: { from: { id: gateway-02 }, to: { tunnel-client: all } }
expect:
  - always: no session of a tunnel ends
  - eventually: every tunnel delivers all its messages
  - sometimes: a session left a silent route
  - sometimes: a forged ticket was refused
  - sometimes: a replayed ticket was refused
  - sometimes: a false handshake was refused
  - sometimes: a damaged frame was refused
limits: { virtualTime: 60s }
