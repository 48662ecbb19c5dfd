name: numbered-keys
about: The latency of each message is drawn.
draws: 2
nodes: { gossiper: 2 }
gossip: { tellers: 1, rumours: 1 }
network: { profile: wan }
limits: { virtualTime: 5s }
expect: [{ sometimes: rumour-heard }]
