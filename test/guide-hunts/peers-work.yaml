name: peers-work
about: >-
  systems/peers/work.md and operations.md: one peer trains with the only other.
nodes: { peer: 2 }
peerWork: { rounds: 5, authorizing: 1, samples: 40 }
disk: { save: 100ms }
chaos:
  until: 10s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { peer: all }
finally: { settle: 3m }
expect:
  - eventually: the peers finish their training
