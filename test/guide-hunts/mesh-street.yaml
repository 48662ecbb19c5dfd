name: mesh-street
about: >-
  systems/mesh/README.md: three phones in a line.
nodes: { phone: 3 }
mesh: { neighbours: line }
operate:
  - { at: 1s, node: phone-00, name: send, input: { to: phone-02, text: hello } }
  - { at: 10s, node: phone-02, name: send, input: { to: phone-00, text: hello to you } }
  - { at: 21s, node: phone-00, name: send, input: { to: phone-02, text: still there? }, expect: answered }
  - { node: phone-02, name: receive, input: { waitMs: 9000 } }
disk: { save: 100ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { phone: all }
  strength: { jump: 5s } # Jumps add up, and phones refuse packets that are dated 2 minutes ahead.
finally: { settle: 2m }
expect:
  - eventually: recovers
  - eventually: every message arrives unless its sender or recipient stops
