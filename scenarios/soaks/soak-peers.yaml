# yaml-language-server: $schema=../../scenario.schema.json
name: soak-peers
about: Three peers chat in a group over ratcheting sessions, and train together. A delay on their links sets the pace.
nodes: { peer: 3 }
chat: { groups: 1, members: 3, messages: 100000, every: 10s, retryAfter: 8s }
peerWork: { rounds: 10000, authorizing: 2, samples: 50, timeoutSeconds: 30 }
sessions: { limits: { timeout: 30s } }
faults:
  - { id: pace, at: 0s, link: { from: { peer: all }, to: { peer: all }, delay: 2s } }
expect:
  - always: a chat message is read once, in order
  - always: a coordinator closes no round twice
  - sometimes: chat-read
  - sometimes: peer-round-closed
