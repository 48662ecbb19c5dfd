# What the cells of inference-on-devices share. The model is tiny, so memory, speed, battery and the time to cool are scaled down.
name: ten-servers
about: Ten servers share the tiny language model, and a client asks them twelve times.
nodes: { layer-server: 10, inference-client: 1 }
inference:
  model: tiny
  cacheTokens: 128
  requests: [{ at: 5s, prompt: An orrery is, tokensMax: 24, times: 12, every: 5s }]
placement: { askEvery: 2s }
network: { latency: 5ms }
devices:
  # Idle power is left out, so that the energy is that of the requests alone.
  - { nodes: { layer-server: all }, profile: phone, memory: 1400 KiB, speed: 5 MFLOP/s, idle: 0, battery: 150, cooling: 10s }
  # Three draws of phones, which the cells make different.
  - { nodes: { layer-server: 4 } }
  - { nodes: { layer-server: 3 } }
  - { nodes: { layer-server: 3 } }
expect:
  - always: every released token is what one machine computes
  - sometimes: inference-token
  - eventually: every request for tokens ends
limits: { virtualTime: 10m }
