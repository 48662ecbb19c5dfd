name: without-ledger
about: A client restarts between two requests, and remembers a server that cheated. Each server holds the whole model.
nodes: { layer-server: 3, inference-client: 1 }
inference:
  weightsOn: [0, 1, 2]
  cacheTokens: 64
  verifyEvery: 2
  requests: [{ at: 1s, prompt: Mars is, tokensMax: 16 }, { at: 4s, prompt: Mars is, tokensMax: 1 }]
placement:
  askEvery: 5s
  servers: { layer-server-00: { layers: [0, 8] }, layer-server-01: { layers: [0, 8] }, layer-server-02: { layers: [0, 8] } }
receipts: { every: 2, credit: 40 }
# The first server is by far the fastest, so only its reputation keeps a client from it.
devices:
  - { nodes: { layer-server: all }, speed: 50 MFLOP/s }
  - { nodes: { layer-server: 0..0 }, speed: 5 GFLOP/s }
network: { profile: lan }
faults:
  - { id: restart, at: 3s, kill: { id: inference-client-00 }, restart: 100ms }
expect:
  - sometimes: a receipt was countersigned
