name: tunnels
about: >-
  systems/tunnels/README.md: two clients have two routes, of which one may close for good.
nodes: { tunnel-client: 2, tunnel-server: 1, gateway: 2 }
tunnels:
  policy: cost-aware
  routes:
    - { name: wifi, costPerMb: 0, watts: 0.3, privacy: 1 }
    - { name: cellular, costPerMb: 0.01, watts: 1, joulesPerMb: 20 }
  workload: { flows: 2, messages: 12, every: 2s }
disk: { save: 100ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { tunnel-client: all, tunnel-server: all, gateway: all }
  dead: { gateway: 1 }
  strength: { jump: 5m } # Jumps add up, and a ticket needs clocks that agree within an hour.
finally: { settle: 30s }
expect:
  - eventually: recovers
  - eventually: every tunnel delivers all its messages
