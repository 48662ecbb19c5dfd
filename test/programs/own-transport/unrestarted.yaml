name: own-transport-unrestarted
about: The nodes of day.yaml for 69 minutes. None is restarted, because a restart hides what comes with age.
roles:
  peer:
    program: ./peer.ts
    args: ['{node}', /ip4/0.0.0.0/tcp/4001, '{nodes.peer}', '/dns4/{nodes.peer}/tcp/4001']
    properties: ./properties.ts
nodes: { peer: 3 }
chaos:
  until: 66m
  atOnce: { peer: 2 }
  kinds: [pause, partition, gate, link]
  swarm: 0%
  strikes: 30
  lasting: 20s..1m
  strength: { break: 20% }
expect:
  - always: frames arrive once and in order, and none is missing while a link is up
  - always: every pair talks again within a minute after faults have healed
  - always: no link, frame or blob fails without a fault
  - sometimes: blob-fetched
  - sometimes: link-down
limits: { virtualTime: 69m }
