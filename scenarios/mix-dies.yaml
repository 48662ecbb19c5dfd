# yaml-language-server: $schema=../scenario.schema.json
name: mix-dies
about: >-
  One mix of the second layer is killed, and later the other loses power. A mix of the first layer replays old packets to them, across
  their restarts and across epochs, and others tag packets and send garbage. No packet is forwarded twice, and every message arrives once.
nodes: { mix-directory: 1, mix: 6, mix-client: 4 }
mixnet: { size: 64 B, sendEvery: 400ms, loopEvery: 1s, mixLoopEvery: 4s, patience: 1s, epoch: 12s, overlap: 3s, lifetime: 4 }
mix-client: { messages: 6, writeEvery: 1s }
wrap:
  mix:
    - { as: packet-replayer, ids: [mix-00] }
    - { as: packet-tagger, ids: [mix-02] }
  mix-client: { as: garbage-sender, ids: [mix-client-03] }
faults:
  - { id: killed, at: 3s, kill: { ids: [mix-01] }, restart: 5s }
  - { id: power-cut, at: 11s, powerOff: { ids: [mix-04] }, restart: 1500ms }
limits: { virtualTime: 36s }
expect:
  - always: no mix forwards a packet twice
  - always: a mixed message arrives at most once, intact, at its receiver
  - eventually: every mixed message is answered
  - sometimes: a mix restored replay tags
  - sometimes: a replayed packet was refused
  - sometimes: a packet with a changed header or an erased key was refused
  - sometimes: a packet with a changed payload was refused
  - sometimes: a mixed message was sent again
  - sometimes: mix-suspected
  - sometimes: mix-key-erased
