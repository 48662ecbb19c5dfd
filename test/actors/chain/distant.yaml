name: distant
about: One validator is within Δ, but so far away that its votes come many views late.
nodes: { validator: 5, light-client: 2 }
network: { latency: 2ms }
lightClients: { transfers: { payers: 2, count: 2000, every: 10ms, inFlight: 8 } }
faults:
  - { id: out, at: 0s, link: { from: { validator: 4..4 }, to: { validator: 0..3 }, delay: 100ms } }
  - { id: back, at: 0s, link: { from: { validator: 0..3 }, to: { validator: 4..4 }, delay: 100ms } }
limits: { virtualTime: 5s }
expect:
  - sometimes: a transfer was finalized
