# yaml-language-server: $schema=../scenario.schema.json
name: mixnet-chaos
about: >-
  Each seed draws other faults for mixes, clients and the directory, on slow disks, while a mix replays packets. No
  packet is forwarded twice, and every message is answered.
nodes: { mix-directory: 1, mix: 4, mix-client: 2 }
mixnet: { layers: 2, size: 64 B, sendEvery: 1s, loopEvery: 4s, mixLoopEvery: 10s, announceEvery: 2s, patience: 1s, epoch: 6s, overlap: 3s, lifetime: 12 }
mix-client: { messages: 3, writeEvery: 1s }
disk: { save: 50ms }
wrap:
  mix: { as: packet-replayer, ids: [mix-00] }
chaos:
  until: 10s
  strikes: 8..20
  atOnce: { mix: all, mix-client: all, mix-directory: 1 }
  at: [mix-forwarded, mix-epoch-began, mix-key-erased]
limits: { virtualTime: 50s }
expect:
  - always: no mix forwards a packet twice
  - always: a mixed message arrives at most once, intact, at its receiver
  - sometimes: a replayed packet was refused
  - sometimes: a mix restored replay tags
  - sometimes: a mixed message was sent again
  - eventually: every mixed message is answered
