# yaml-language-server: $schema=../scenario.schema.json
name: sessions-chaos
about: >-
  Each seed draws other faults for three peers that probe each other, one of them through a proxy. Afterwards all reach
  each other again.
nodes: { peer: 3, proxy: 1 }
proxy: { clients: [peer-00] }
sessions: { probeEvery: 500ms, limits: { timeout: 2s, pingAfter: 3s, offenceRate: { burst: 2, every: 1m } } }
network: { profile: wan, loss: 1% }
chaos: { until: 10s, strikes: 8..24, atOnce: { peer: all, proxy: 1 }, dead: { peer: 1 } }
limits: { virtualTime: 45s }
expect:
  - always: agreement
  - sometimes: a handshake timed out
  - sometimes: a dial failed at the proxy
  - eventually: all honest peers reach each other
