name: machines-mixnet
about: >-
  guides/machines.md and systems/mixnet/README.md: two workers train through a mixnet.
nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 2, mix-directory: 1, mix: 4, mix-client: 3 }
training: { model: bowl, dimensions: 8, rounds: 3, roundTimeout: 20s, joinTimeout: 20s }
mixnet: { layers: 2, size: 4 KiB, delay: 200ms, sendEvery: 250ms, loopEvery: 2s, mixLoopEvery: 4s, announceEvery: 2s }
machines:
  - { worker: 0..1, mix-client: 0..1 }
  - { bootstrap: 0, aggregator: 0, client: 0, mix-client: 2 }
carry:
  - { nodes: worker, over: mixnet }
limits: { virtualTime: 5m }
disk: { save: 100ms }
chaos:
  until: 20s
  strikes: 4..16
  lasting: 100ms..6s
  atOnce: { bootstrap: all, aggregator: all, client: all, worker: all, mix-directory: all, mix: all }
finally: { settle: 10s }
expect:
  - eventually: recovers
  - eventually: training finished
