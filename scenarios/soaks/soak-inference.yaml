# yaml-language-server: $schema=../../scenario.schema.json
name: soak-inference
about: A client generates text on three servers that divide a tiny model.
nodes: { layer-server: 3, inference-client: 1 }
inference:
  model: tiny
  cacheTokens: 256
  deadlineMin: 5s
  patience: 60s
  requests:
    - { at: 10s, prompt: An orrery is, tokensMax: 8, times: 3000, every: 30s }
placement: { askEvery: 15s, fetchTimeout: 20s }
expect:
  - always: every released token is what one machine computes
  - sometimes: inference-token
