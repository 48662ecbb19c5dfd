# yaml-language-server: $schema=../../scenario.schema.json
name: soak-gossip
about: Three nodes tell each other rumours.
nodes: { gossiper: 3 }
gossip: { tellers: 2, rumours: 10000, tellEvery: 9s, compareEvery: 5s }
expect:
  - always: a node hears each rumour once, in order
  - sometimes: rumour-heard
