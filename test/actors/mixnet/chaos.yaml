# yaml-language-server: $schema=../../../scenario.schema.json
name: mixnet-chaos
about: Mixes, clients and the directory fail in every way, on slow disks, while a mix replays packets.
draws: 2
nodes: { mix-directory: 1, mix: 6, mix-client: 3 }
mixnet: { size: 64 B, sendEvery: 400ms, loopEvery: 2s, mixLoopEvery: 4s, patience: 1s, epoch: 6s, overlap: 3s, lifetime: 12 }
mix-client: { messages: 4, writeEvery: 2s }
disk: { save: 50ms }
wrap:
  mix: { as: packet-replayer, ids: [mix-00] }
chaos: { until: 12s, atOnce: { mix: 3, mix-client: 1, mix-directory: 1 }, strikes: 10..24 }
limits: { virtualTime: 45s }
expect:
  - eventually: every mixed message is answered
  - sometimes: a replayed packet was refused
