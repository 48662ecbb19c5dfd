# yaml-language-server: $schema=../../scenario.schema.json
name: soak-mixnet
about: Two clients write to each other through two layers of mixes, under cover traffic and changing keys.
nodes: { mix-directory: 1, mix: 4, mix-client: 2, mix-observer: 1 }
mixnet:
  { layers: 2, size: 64 B, delay: 200ms, sendEvery: 3s, loopEvery: 15s, mixLoopEvery: 30s, patience: 15s, epoch: 5m, overlap: 1m,
    announceEvery: 20s }
mix-client: { messages: 1000000, writeEvery: 20s }
expect:
  - always: no mix forwards a packet twice
  - always: a mixed message arrives at most once, intact, at its receiver
  - sometimes: mix-message-answered
