name: mesh-crowd
about: >-
  systems/mesh/README.md: a small crowd on the radio, from which two phones may leave for good.
nodes: { phone: 6 }
network: { profile: bluetooth, loss: 1% }
radio: { width: 17, height: 17, range: 25 }
mesh: { messages: 8, posts: 2, sendFrom: 1s, sendUntil: 30s }
disk: { save: 100ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { phone: all }
  dead: { phone: 2 }
  strength: { jump: 5s } # Jumps add up, and phones refuse packets that are dated 2 minutes ahead.
finally: { settle: 2m }
expect:
  - eventually: every message arrives unless its sender or recipient stops
