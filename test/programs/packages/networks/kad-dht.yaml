name: kad-dht
about: Three peers of js-libp2p find all records, also the one that has lost its own in a crash.
roles:
  peer: { program: ./libp2p/dht.mjs }
nodes: { peer: 3 }
faults:
  - { id: crash, at: 14s, kill: { id: peer-02 }, restart: 2s }
  - { id: split, at: 27s, for: 4s, partition: [{ peer: 0..1 }, rest] }
expect:
  - eventually: result
limits: { virtualTime: 70s }
