# yaml-language-server: $schema=../scenario.schema.json
name: hostile-load
about: >-
  Strangers and peers flood the committee with all ten kinds of load, while the workers restart and have to connect again.
  With network.guarded set to false, the training starves.
nodes: { bootstrap: 1, aggregator: 3, worker: 6, client: 1 }
training: { model: bowl, dimensions: 16, rounds: 20 }
network: { profile: wan }
faults:
  - { id: sybil, at: 2s, for: 4s, flood: { nodes: { aggregator: all }, with: sybil, perSecond: 400, sources: 32 } }
  - { id: eclipse, at: 2s, for: 4s, flood: { nodes: { aggregator: all }, with: eclipse, perSecond: 300, sources: 32 } }
  - { id: slowloris, at: 2s, for: 4s, flood: { nodes: { aggregator: all }, with: slowloris, perSecond: 300, sources: 8 } }
  - { id: replay, at: 2s, for: 4s, flood: { nodes: { aggregator: all }, with: replay, perSecond: 400, sources: 8 } }
  - { id: dials, at: 2s, for: 4s, flood: { nodes: { aggregator: all }, with: dials, perSecond: 600, sources: 8 } }
  - { id: wants, at: 2s, for: 4s, flood: { nodes: { aggregator: all }, with: wants, perSecond: 1000, sources: 4 } }
  - { id: grafts, at: 2s, for: 4s, flood: { nodes: { aggregator: all }, with: grafts, perSecond: 4000, sources: 4 } }
  - { id: oversize, at: 2s, for: 4s, flood: { nodes: { aggregator: all }, with: oversize, perSecond: 300, sources: 4 } }
  - { id: duplicates, at: 2s, for: 4s, flood: { nodes: { aggregator: all }, with: duplicates, perSecond: 20000, sources: 4 } }
  - { id: forgeries, at: 2s, for: 4s, flood: { nodes: { aggregator: all }, with: forgeries, perSecond: 15000, sources: 4 } }
  - { id: restart, at: 3s, kill: { worker: all }, restart: 200ms }
limits: { virtualTime: 60s }
expect:
  - always: one model per round
  - always: { honest-service: ">= 95%" }
  - sometimes: round-closed
  - eventually: training finished
