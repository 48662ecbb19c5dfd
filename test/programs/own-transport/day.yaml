name: own-transport
about: Three nodes have the libp2p transport of live nodes, and talk for a day under faults.
roles:
  peer:
    program: ./peer.ts
    args: ['{node}', /ip4/0.0.0.0/tcp/4001, '{nodes.peer}', '/dns4/{nodes.peer}/tcp/4001']
    properties: ./properties.ts
nodes: { peer: 3 }
chaos:
  until: 1435m
  atOnce: { peer: 2 }
  kinds: [kill, powerOff, pause, partition, gate, link]
  swarm: 0%
  strikes: 150
  lasting: 100ms..1m
  strength: { break: 20% }
expect:
  - always: frames arrive once and in order, and none is missing while a link is up
  - always: every pair talks again within a minute after faults have healed
  - always: no link, frame or blob fails without a fault
  - sometimes: blob-fetched
  - sometimes: link-down
limits: { virtualTime: 24h }
