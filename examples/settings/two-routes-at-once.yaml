# yaml-language-server: $schema=../../scenario.schema.json
name: two-routes-at-once
about: A tunnel that sends everything on two disguised routes, so that the loss of one leaves no gap.
nodes: { tunnel-client: 1, tunnel-server: 1, gateway: 2 }
tunnels:
  redundant: true
  # No route with less privacy than this is opened.
  policy: privacy-first
  privacyFloor: 2
  routes:
    # A deployed client dials the address, and imitates a browser. In a run, the gateway plays the route.
    - { name: web, address: "h2://127.0.0.1:8443/feed", privacy: 2, looksLike: firefox, shaping: cover, standIn: gateway-00 }
    - { name: relay, address: gateway-01, privacy: 2 }
  # On slow lines, probe less often, and give a link longer to open.
  probeSlowEvery: 10s
  dialNextAfter: 5s
  # What the server takes on: sessions, flows in each, and tickets that it checks for one source.
  sessionsMax: 4
  flowsMax: 8
  ticketRate: { perSecond: 2, burst: 8 }
  workload: { flows: 1, messages: 20, every: 300ms }
faults:
  - { id: relay-dies, at: 3s, kill: { id: gateway-01 } }
limits: { virtualTime: 30s }
expect:
  - always: no session of a tunnel ends
  - eventually: every tunnel delivers all its messages
