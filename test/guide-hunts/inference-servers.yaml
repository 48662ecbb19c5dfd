name: inference-servers
about: >-
  systems/inference/README.md: six servers divide a model, and one may leave for good. Requests
  outwait the faults.
nodes: { layer-server: 6, inference-client: 1 }
inference:
  model: tiny
  cacheTokens: 128
  weightsOn: [0, 1]
  patience: 2m
  requests:
    - { prompt: Mars, tokensMax: 2, times: 3, every: 12s }
placement: { memory: 1400 KiB }
disk: { save: 100ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { layer-server: all, inference-client: all }
  dead: { layer-server: 1 }
finally: { settle: 30s }
expect:
  - eventually: recovers
  - eventually: every request for tokens is completed
