name: early-restart
about: An aggregator restarts before its first save, and its vote is needed.
draws: 4
nodes: { bootstrap: 1, aggregator: 3, worker: 2, client: 1 }
training: { model: bowl, rounds: 1 }
faults:
  - { id: loss, at: 200ms, kill: { id: aggregator-02 } }
  - { id: restart, at: 200ms, kill: { id: aggregator-01 }, restart: 100ms }
limits: { virtualTime: 20s }
expect: [{ eventually: training finished }]
