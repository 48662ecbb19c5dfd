# yaml-language-server: $schema=../scenario.schema.json
name: rumours
about: Three of a hundred nodes tell rumours while thirty are cut off and ten die. Whoever lives has heard everything in the end.
nodes: { gossiper: 100 }
gossip: { tellers: 3, rumours: 8, tellEvery: 500ms }
network: { profile: wan, loss: 5% }
faults:
  - { id: cut, at: 1s, partition: [{ gossiper: 60..89 }, rest], for: 3s }
  - { id: crash, at: 2s, kill: { gossiper: 40..49 }, restart: 2s }
  - { id: gone, at: 2500ms, kill: { gossiper: 2 } }
limits: { virtualTime: 12s }
expect:
  - always: a node hears each rumour once, in order
  - sometimes: a rumour was heard by comparing
  - eventually: every rumour reaches every living node
