name: peers-result
about: A coordinator counts the share of each peer.
draws: 5
nodes: { peer: 3 }
peerWork: { rounds: 2, authorizing: 2, samples: 40 }
network: { profile: lan }
limits: { virtualTime: 10s }
expect: [{ eventually: the peers finish their training }]
