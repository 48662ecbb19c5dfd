# yaml-language-server: $schema=../../scenario.schema.json
name: shared-language-model
about: Servers with little memory share a language model, keep two copies of each layer, and limit each client.
nodes: { layer-server: 3, inference-client: 1 }
inference:
  model: tiny
  cacheTokens: 64
  batchTokens: 16
  sessionsPerClient: 2
  sessionTimeout: 20s
  requests:
    # The next token is drawn among the 20 likeliest, and among those that together have 90%.
    - { at: 2s, prompt: An orrery is, tokensMax: 4, temperature: 0.8, topK: 20, topP: 0.9 }
placement:
  replicas: 2
  gatherFor: 500ms
  # Fetching weights is costly, so a server moves only if that makes the slowest layer half as fast again.
  margin: 50%
  handOverWithin: 40s
  loadWithin: 5m
receipts: { forgiveAfter: 10m }
limits: { virtualTime: 1m }
expect:
  - eventually: every request for tokens is completed
