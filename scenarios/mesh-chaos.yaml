# yaml-language-server: $schema=../scenario.schema.json
name: mesh-chaos
about: >-
  Each seed draws other faults for five phones within range of each other. No message is shown twice, and one is lost
  only if its sender or recipient stops.
nodes: { phone: 5 }
network: { profile: bluetooth, loss: 1% }
radio: { width: 20, height: 20, range: 30, opens: 2, restFor: 1s }
mesh: { ttl: 2, attempts: 2, retryAfter: 1s, copies: unlimited, syncEvery: 5s, messages: 7, posts: 3, sendFrom: 1s, sendUntil: 8s }
disk: { save: 50ms }
chaos:
  until: 10s
  atOnce: { phone: all }
  dead: { phone: 1 }
  at: [mesh-sent, mesh-envelope-taken, mesh-delivered]
  strength: { jump: 10s } # phones refuse packets dated more than 2 minutes ahead
limits: { virtualTime: 45s }
expect:
  - sometimes: a courier delivered a message
  - sometimes: a post came by sync
  - sometimes: a message came in fragments
  - eventually: every message arrives unless its sender or recipient stops
