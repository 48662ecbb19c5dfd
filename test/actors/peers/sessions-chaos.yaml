name: sessions-chaos
about: Each seed draws other faults for four peers that probe each other. Afterwards all reach each other again.
draws: 2
nodes: { peer: 4 }
sessions: { probeEvery: 500ms, limits: { timeout: 2s, pingAfter: 3s, offenceRate: { burst: 2, every: 1m } } }
network: { profile: wan, loss: 1% }
chaos: { until: 12s, strikes: 8..24, atOnce: { peer: all }, dead: { peer: 1 }, recovery: 4s }
limits: { virtualTime: 45s }
expect:
  - always: agreement
  - sometimes: a session was opened
  - eventually: all honest peers reach each other
