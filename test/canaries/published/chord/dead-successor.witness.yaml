name: chord-dead-successor-witness
about: A new member hears of its neighbour only after that one has failed.
roles: { base: ./chord.ts, peer: ./chord.ts }
nodes: { base: 4, peer: 2 }
chord: { bug: dead-successor }
faults:
  # Both peers join before base-00. peer-00 learns nothing more, so base-00 stays its only successor.
  - id: no-stabilizing
    at: 100ms
    for: 1500ms
    link: { from: { id: base-00 }, to: { id: peer-00 }, messages: [Predecessor], loss: 100% }
  - id: no-reconciling
    at: 500ms
    for: 2s
    link: { from: { id: base-00 }, to: { id: peer-00 }, messages: [Successors], loss: 100% }
  # peer-01 has notified base-00, which then names it to peer-00 as its predecessor.
  - { id: neighbour-fails, at: 1500ms, kill: { id: peer-01 }, restart: 1s }
expect:
  - always: every member keeps a live successor
  - eventually: the members end in one ordered ring
limits: { virtualTime: 12s }
