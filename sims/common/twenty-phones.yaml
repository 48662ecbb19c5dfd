# What the cells of fedbuff-against-rounds share. Each adds its nodes, its section and its fault, so this file cannot run alone.
name: twenty-phones
about: Twenty workers train one model over a wide-area network.
network: { profile: wan }
device: { speed: 200 MFLOP/s }
expect:
  - sometimes: round-evaluated
