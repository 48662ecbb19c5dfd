name: tunnels-over-mesh
about: >-
  systems/tunnels/README.md: the second route of a tunnel crosses a mesh. The uplink dies.
nodes: { tunnel-client: 1, tunnel-server: 1, gateway: 2, phone: 3 }
machines:
  - { tunnel-client: 0, phone: 0 }
  - { tunnel-server: 0, gateway: 1, phone: 2 }
carry:
  - { nodes: { id: gateway-01 }, over: mesh }
mesh: { neighbours: line }
tunnels:
  routes: [{ name: uplink }, { name: mesh, needsInternet: false }]
  workload: { flows: 1, messages: 12, every: 2s }
faults:
  - { id: uplink-dies, at: 20s, kill: { id: gateway-00 } }
disk: { save: 100ms }
chaos:
  until: 19s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { tunnel-client: all, tunnel-server: all, gateway: all, phone: all }
  strength: { jump: 5m } # Jumps add up, and a ticket needs clocks that agree within an hour.
finally: { settle: 30s }
expect:
  - eventually: recovers
  - eventually: every tunnel delivers all its messages
