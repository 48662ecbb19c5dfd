# yaml-language-server: $schema=../scenario.schema.json
name: proxy-dies
about: Two of five peers depend on a proxy that dies, hangs and loses power. They stay offline meanwhile, and then reconnect.
nodes: { peer: 5, proxy: 1 }
proxy: { clients: [peer-00, peer-01] }
sessions: { probeEvery: 1s }
limits: { virtualTime: 120s }
faults:
  - { id: dies, at: 10s, kill: { proxy: 1 }, restart: 10s }
  - { id: hangs, at: 30s, pause: { proxy: 1 }, for: 15s }
  - { id: loses-power, at: 55s, powerOff: { proxy: 1 }, restart: 15s }
expect:
  - always: nothing goes around the proxy
  - sometimes: a dial failed at the proxy
  - eventually: all honest peers reach each other
