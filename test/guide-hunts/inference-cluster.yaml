name: inference-cluster
about: >-
  systems/inference/serving-models.md: three servers without verification. Requests outwait the faults.
nodes: { layer-server: 3, inference-client: 1 }
inference:
  model: tiny
  verifyEvery: off
  patience: 2m
  requests:
    - { prompt: Mars, tokensMax: 2, times: 3, every: 12s }
placement: { memory: 4 MiB }
disk: { save: 100ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { layer-server: all, inference-client: all }
finally: { settle: 30s }
expect:
  - eventually: recovers
  - eventually: every request for tokens is completed
