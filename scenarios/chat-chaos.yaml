# yaml-language-server: $schema=../scenario.schema.json
name: chat-chaos
about: >-
  Each seed draws other faults for three people in two groups, some right after a message is sent, stored or read.
  Every member reads every message once.
nodes: { peer: 3 }
chat: { groups: 2, members: 3, messages: 3 }
network: { profile: wan, loss: 2% }
disk: { save: 20ms }
chaos:
  until: 6s
  strikes: 8..20
  atOnce: { peer: all }
  at: [chat-joined, chat-sent, chat-stored, chat-read]
  strength: { break: 20% }
limits: { virtualTime: 3m }
expect:
  - always: a chat message is read once, in order
  - sometimes: a chat resumed with unacknowledged messages
  - eventually: every acknowledged chat message is read
  - eventually: every chat message reaches every member
