# yaml-language-server: $schema=../scenario.schema.json
name: chat-through-storms
about: Twenty people chat in five overlapping groups while links fail, disks fill and devices restart. All is read once, in order.
nodes: { peer: 20 }
chat: { groups: 5, members: 6, messages: 12 }
network: { profile: wan, loss: 5% }
faults:
  - { id: storm, at: 1s, link: { from: { peer: all }, to: { peer: all }, loss: 10%, break: 2% }, for: 20s }
  - { id: crash, at: 5s, kill: { peer: 0..4 }, restart: 2s }
  - { id: full, at: 7s, disk: { nodes: { peer: 14..19 }, full: true }, for: 3s }
  - { id: cut, at: 9s, partition: [{ peer: 2..9 }, rest], for: 4s }
  - { id: blackout, at: 12s, powerOff: { peer: 8..15 }, restart: 3s }
limits: { virtualTime: 90s }
expect:
  - always: a chat message is read once, in order
  - always: a chat message is read as it was written
  - always: no two chat messages share a nonce
  - sometimes: a chat message overtook another
  - sometimes: a chat resumed with unacknowledged messages
  - eventually: every acknowledged chat message is read
  - eventually: every chat message reaches every member
