name: inference-chaos
about: Servers with overlapping spans under faults of every kind.
draws: 2
nodes: { layer-server: 8, inference-client: 2 }
inference:
  cacheTokens: 128
  chunkTokens: 4
  verifyEvery: 3
  patience: 60s
  requests:
    - { at: 500ms, prompt: An orrery is, tokensMax: 16 }
    - { at: 1s, prompt: The planets move around the Sun in ellipses. There, tokensMax: 12, temperature: 1.5, seed: 7, times: 2, every: 2s }
    - { at: 2s, prompt: What is an orrery?, chat: true, tokensMax: 24 }
placement:
  askEvery: 2s
  servers:
    layer-server-00: { layers: [0, 4] }
    layer-server-01: { layers: [0, 5] }
    layer-server-02: { layers: [0, 3] }
    layer-server-03: { layers: [0, 6] }
    layer-server-04: { layers: [4, 8] }
    layer-server-05: { layers: [3, 8] }
    layer-server-06: { layers: [5, 8] }
    layer-server-07: { layers: [2, 8] }
network: { profile: wan }
chaos:
  until: 8s
  kinds: [kill, powerOff, pause, slow, partition, gate, link, clock, compute]
  strikes: 3..12
  atOnce: { layer-server: 4, inference-client: 1 }
  lasting: 100ms..3s
  strength: { slow: 200 }
expect:
  - sometimes: a dead server was replaced
  - eventually: every request for tokens is completed
limits: { virtualTime: 10m }
