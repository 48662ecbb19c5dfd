# yaml-language-server: $schema=../scenario.schema.json
name: gossip-chaos
about: >-
  Each seed draws other faults for six gossipers, of which two may stay down. At the end, all running nodes know the same
  rumours.
nodes: { gossiper: 6 }
gossip: { tellers: 6, rumours: 3, tellEvery: 1s, fanOut: 2, ttl: 2 }
network: { profile: wan, loss: 2% }
chaos:
  until: 5s
  atOnce: { gossiper: all }
  dead: { gossiper: 2 }
  kinds: [kill, powerOff, pause, slow, partition, gate, link, clock]
  at: [rumour-heard]
limits: { virtualTime: 30s }
expect:
  - always: a node hears each rumour once, in order
  - sometimes: a rumour was heard by comparing
  - eventually: every rumour reaches every living node
