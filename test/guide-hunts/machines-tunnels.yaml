name: machines-tunnels
about: >-
  guides/machines.md: three workers train through tunnels, with a tiny model.
nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 3, tunnel-client: 3, tunnel-server: 1, gateway: 2 }
training: { model: bowl, dimensions: 8, rounds: 6 }
machines:
  - { worker: 0..2, tunnel-client: 0..2 }
  - { bootstrap: 0, aggregator: 0, client: 0, tunnel-server: 0 }
carry:
  - { nodes: worker, over: tunnels }
limits: { virtualTime: 10m }
disk: { save: 100ms }
chaos:
  until: 12s
  strikes: 4..16
  lasting: 100ms..6s
  atOnce: { bootstrap: all, aggregator: all, client: all, worker: all, gateway: all }
  dead: { gateway: 1 }
  strength: { jump: 5m } # Jumps add up, and a ticket needs clocks that agree within an hour.
finally: { settle: 10s }
expect:
  - eventually: recovers
  - eventually: training finished
