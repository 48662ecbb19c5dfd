# yaml-language-server: $schema=../scenario.schema.json
name: training-under-censorship
about: >-
  Three workers train through tunnels. A censor closes three of their four routes, one after another, and each seed
  draws further faults. The training ends, and nothing goes around the tunnels.
nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 3, tunnel-client: 3, tunnel-server: 1, gateway: 4 }
machines:
  - { worker: 0..2, tunnel-client: 0..2 }
  - { bootstrap: 0, aggregator: 0, client: 0, tunnel-server: 0 }
carry:
  - { nodes: worker, over: tunnels }
# A model of 24 kB, so that it needs more than one piece.
training: { model: bowl, dimensions: 6000, rounds: 10 }
network: { latency: { logNormal: { median: 15ms, sigma: 0.2 } } }
tunnels:
  policy: cost-aware
  routes:
    - { name: websocket, costPerMb: 1 }
    - { name: http2, costPerMb: 2 }
    - { name: events, costPerMb: 3 }
    - { name: dns, costPerMb: 4 }
faults:
  - id: websocket-closed
    at: { observe: round-opened, where: { round: 2 } }
    partition: [{ id: gateway-00 }, rest]
  - id: http2-closed-upward
    at: { observe: round-opened, where: { round: 5 } }
    gate: { from: { tunnel-client: all }, to: { id: gateway-01 } }
  - id: events-closed-downward
    at: { observe: round-opened, where: { round: 8 } }
    gate: { from: { id: gateway-02 }, to: { tunnel-client: all } }
chaos:
  until: 6s
  strikes: 1..4
  atOnce: { gateway: all, tunnel-client: 2, worker: 2, tunnel-server: 1, aggregator: 1, bootstrap: 1, client: 1 }
  kinds: [kill, powerOff, pause, slow, partition, gate, link, clock]
  at: [tunnel-moved, round-opened]
limits: { virtualTime: 5m }
expect:
  - always: nothing goes around the carrier
  - always: one model per round
  - sometimes: a session left a silent route
  - eventually: training finished
