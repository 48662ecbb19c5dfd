name: letters
about: The owners of three phones in a line write to each other.
nodes: { phone: 3 }
mesh: { neighbours: line }
operate:
  - { at: 1s, node: phone-00, name: send, input: { to: phone-02, text: meet me at noon } }
  - { at: 1s, node: phone-02, name: receive, input: { waitMs: 9000 } }
limits: { afterCalls: 1s }
expect:
  - sometimes: mesh-delivered
