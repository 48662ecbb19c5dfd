name: chat-chaos
about: Each seed draws other faults for four people in two groups, some of them at the steps of a message.
draws: 2
nodes: { peer: 4 }
chat: { groups: 2, members: 3, messages: 5 }
network: { profile: wan, loss: 2% }
disk: { save: 20ms }
chaos:
  until: 10s
  strikes: 8..20
  atOnce: { peer: all }
  at: [chat-joined, chat-sent, chat-stored, chat-read]
  strength: { break: 20% }
limits: { virtualTime: 3m }
expect:
  - sometimes: a chat resumed with unacknowledged messages
  - eventually: every acknowledged chat message is read
  - eventually: every chat message reaches every member
