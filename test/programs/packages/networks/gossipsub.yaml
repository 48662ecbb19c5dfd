name: gossipsub
about: Sixteen peers of js-libp2p hear each other again after a partition and three crashes.
roles:
  peer: { program: ./libp2p/gossip.mjs, properties: ./libp2p/properties.mjs }
nodes: { peer: 16 }
faults:
  - { id: split, at: 15s, for: 25s, partition: [{ peer: 0..4 }, rest] }
  - { id: crash, at: 25s, kill: { peer: 3 }, restart: 5s }
expect:
  - always: after 70 s each peer hears all others
  - sometimes: status
limits: { virtualTime: 80s }
