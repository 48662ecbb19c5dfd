name: rumours
about: >-
  The gossipers of systems/gossip/README.md.
nodes: { gossiper: 6 }
gossip: { tellers: 6, rumours: 4, tellEvery: 3s }
network: { profile: wan, latency: 150ms }
disk: { save: 100ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { gossiper: all }
  dead: { gossiper: 2 }
  at: [rumour-heard]
limits: { virtualTime: 1m }
expect:
  - eventually: every rumour reaches every living node
