name: chat
about: Twenty people chat in five overlapping groups.
nodes: { peer: 20 }
chat: { groups: 5, members: 6, messages: 100 }
network: { profile: wan, loss: 1% }
limits: { virtualTime: 130s }
expect:
  - sometimes: a chat message was read
  - eventually: every chat message reaches every member
