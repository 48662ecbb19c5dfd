name: tunnels-chaos
about: Ends and routes crash, stall and fall silent while full buffers drain. Keys are updated often.
draws: 2
nodes: { tunnel-client: 2, tunnel-server: 1, gateway: 3 }
tunnels:
  policy: cost-aware
  policyOf: { tunnel-client-01: privacy-first }
  routes:
    - { name: open, privacy: 1, costPerMb: 0, watts: 2 }
    - { name: proxied, privacy: 2, costPerMb: 2, watts: 1, needsInternet: false }
    - { name: mixed, privacy: 3, costPerMb: 1 }
  keyUpdate: { frames: 50 }
  buffer: 32 KiB
  forgetAfter: 5s
  dwell: 500ms
  battery: { joules: 1000 }
  lowBattery: 99%
  workload: { flows: 3, messages: 20, every: 250ms, bytes: 5000 }
chaos:
  until: 6s
  atOnce: { gateway: all, tunnel-client: 1, tunnel-server: 1 }
  kinds: [kill, powerOff, pause, slow, partition, gate, link, clock]
  strength: { jump: 20m }
expect:
  - eventually: every tunnel delivers all its messages
  - sometimes: a session left a silent route
limits: { virtualTime: 120s }
