# yaml-language-server: $schema=../scenario.schema.json
name: anonymous-updates
about: >-
  Three workers train through a mixnet, beside two clients that only send cover, while machines and links fail. An observer
  of all links can seldom tell who sent a piece of an update.
nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 3, mix-directory: 1, mix: 4, mix-client: 6, mix-observer: 1 }
training: { model: bowl, dimensions: 500, rounds: 3, roundTimeout: 20s, joinTimeout: 20s }
mixnet: { layers: 2, size: 4 KiB, delay: 200ms, sendEvery: 250ms, loopEvery: 2s, mixLoopEvery: 4s, announceEvery: 2s }
machines:
  - { worker: 0..2, mix-client: 0..2 }
  - { bootstrap: 0, aggregator: 0, client: 0, mix-client: 3 }
carry:
  - { nodes: worker, over: mixnet }
wrap:
  mix-observer: { as: link-observer, count: 1 }
chaos:
  until: 10s
  strikes: 3..6
  atOnce: { mix: 2, mix-directory: 1, worker: 1 }
  at: [mix-epoch-began, round-closed]
limits: { virtualTime: 5m }
expect:
  - always: nothing goes around the carrier
  - eventually: training finished
  - eventually: { piece-anonymity: ">= 0.8" }
  - eventually: { piece-sender-identified: "<= 0.5" }
