# yaml-language-server: $schema=../scenario.schema.json
name: tunnels-chaos
about: >-
  Each seed draws other faults for two clients, their server and three gateways, while full buffers drain and keys are
  updated. Every tunnel delivers its messages.
nodes: { tunnel-client: 2, tunnel-server: 1, gateway: 3 }
tunnels:
  policy: adaptive
  policyOf: { tunnel-client-01: privacy-first }
  routes:
    - { name: open, privacy: 1, costPerMb: 0, watts: 2 }
    - { name: proxied, privacy: 2, costPerMb: 2, watts: 1, needsInternet: false }
    - { name: mixed, privacy: 3, costPerMb: 1 }
  keyUpdate: { frames: 10 }
  buffer: 32 KiB
  forgetAfter: 5s
  dwell: 500ms
  battery: { joules: 1000 }
  lowBattery: 99%
  workload: { flows: 2, messages: 6, every: 500ms, bytes: 5000 }
chaos:
  until: 4s
  atOnce: { gateway: all, tunnel-client: all, tunnel-server: 1 }
  kinds: [kill, powerOff, pause, slow, partition, gate, link, clock]
  at: [tunnel-moved]
  strength: { jump: 20m }
limits: { virtualTime: 120s }
expect:
  - always: a tunnel loses, doubles and reorders nothing
  - sometimes: a session left a silent route
  - eventually: every tunnel delivers all its messages
