# yaml-language-server: $schema=../scenario.schema.json
name: battery-runs-out
about: Two phones send until their batteries are empty. One moves to a slow, frugal route and drops its warm one, and lives much longer.
nodes: { tunnel-client: 2, tunnel-server: 1, gateway: 2 }
network: { latency: { logNormal: { median: 10ms, sigma: 0.2 } } }
tunnels:
  policy: battery-aware
  policyOf: { tunnel-client-01: performance-first }
  lowBattery: 60%
  # Made-up figures, and a battery that lasts for seconds.
  battery: { joules: 10, idleWatts: 0.1 }
  routes:
    - { name: cellular, watts: 1, joulesPerMb: 20, costPerMb: 0.01 }
    - { name: bluetooth, watts: 0.15, joulesPerMb: 5, needsInternet: false }
  probeEvery: 500ms
  silenceFloor: 400ms
  workload: { flows: 1, messages: 1000, every: 500ms }
faults:
  - { id: bluetooth-is-slow, at: 0s, link: { from: { ids: [gateway-01] }, to: all, delay: 60ms } }
expect:
  - always: no session of a tunnel ends
  - eventually: battery-aware outlives performance-first by half
  - sometimes: a session moved to a better route
limits: { virtualTime: 60s }
