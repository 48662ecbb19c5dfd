name: two-halves
about: Three servers for each half of the tiny model.
nodes: { layer-server: 6, inference-client: 1 }
inference:
  cacheTokens: 128
  patience: 3s
  requests: [{ at: 500ms, prompt: An orrery is, tokensMax: 12 }]
placement:
  askEvery: 10s
  servers:
    layer-server-00: { layers: [0, 4] }
    layer-server-01: { layers: [0, 4] }
    layer-server-02: { layers: [0, 4] }
    layer-server-03: { layers: [4, 8] }
    layer-server-04: { layers: [4, 8] }
    layer-server-05: { layers: [4, 8] }
devices:
  # The client prefers servers 0 and 3 as workers, and 1 and 4 as checkers.
  - { nodes: { ids: [layer-server-01, layer-server-04] }, battery: 1000 }
  - { nodes: { ids: [layer-server-02, layer-server-05] }, battery: 1000, metered: true }
receipts: { giveUpAfter: 1s }
network: { latency: 10ms }
expect:
  - sometimes: inference-ended
limits: { virtualTime: 2m }
