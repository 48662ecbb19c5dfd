name: draining-phone
about: The fastest server drains its battery within one request. A slower one has the same layers, and a third has a metered link.
nodes: { layer-server: 3, inference-client: 1 }
inference: { model: tiny, cacheTokens: 128, verifyEvery: off, requests: [{ at: 4s, prompt: An orrery is, tokensMax: 60 }] }
placement: { servers: { layer-server-00: { layers: [0, 8] }, layer-server-01: { layers: [0, 8] } } }
network: { latency: 5ms }
device: { spread: 0 }
devices:
  - { nodes: { layer-server: all }, profile: phone, idle: 0, send: 0, receive: 0, speed: 5 MFLOP/s }
  - { nodes: { layer-server: 0..0 }, speed: 10 MFLOP/s, battery: 40, charge: 25% }
  - { nodes: { layer-server: 2..2 }, metered: true }
expect:
  - always: every released token is what one machine computes
  - sometimes: inference-token
  - eventually: every request for tokens is completed
limits: { virtualTime: 2m }
