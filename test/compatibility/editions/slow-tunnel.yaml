name: slow-tunnel
about: A tunnel carries a training over a slow and far line.
draws: 5
nodes: { bootstrap: 1, aggregator: 1, worker: 1, client: 1, tunnel-client: 1, tunnel-server: 1, gateway: 3 }
machines:
  - { worker: 0, tunnel-client: 0 }
  - { bootstrap: 0, aggregator: 0, client: 0, tunnel-server: 0 }
carry: [{ nodes: worker, over: tunnels }]
training: { model: quadratic, dimensions: 30000, rounds: 1 }
network: { bandwidth: 100kbit/s, latency: 300ms }
limits: { virtualTime: 5m }
expect: [{ sometimes: round-closed }]
