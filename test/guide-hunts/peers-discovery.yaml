name: peers-discovery
about: >-
  systems/peers/operations.md: a peer with a wrong address finds its contact, while seeds and peers fail.
nodes: { peer: 4 }
sessions: { probeEvery: 1s, discovery: { seeds: [peer-00, peer-01] } }
network: { profile: wan }
operate:
  - { at: 500ms, node: peer-02, name: keyExchange.accept, input: { peer: peer-03, address: peer-00 } }
  - { at: 500ms, node: peer-03, name: keyExchange.accept, input: { peer: peer-02, address: peer-01 } }
chaos:
  until: 20s
  strikes: 4..16
  lasting: 100ms..6s
  atOnce: { peer: all }
finally: { settle: 2m }
expect:
  - always: agreement
  - eventually: all honest peers reach each other
