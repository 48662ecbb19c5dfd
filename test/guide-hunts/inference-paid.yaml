name: inference-paid
about: >-
  systems/inference/README.md: two clients pay two servers on a ledger. One client may leave for good.
nodes: { validator: 1, layer-server: 2, inference-client: 2 }
simplex: { delta: 1s, emptyBlockAfter: 500ms }
inference:
  model: tiny
  cacheTokens: 128
  patience: 2m
  requests:
    - { prompt: Mars, tokensMax: 2, times: 4, every: 7s }
receipts: { price: 10 }
disk: { save: 100ms }
chaos:
  until: 20s
  strikes: 8..32
  lasting: 100ms..6s
  atOnce: { validator: all, layer-server: all, inference-client: all }
  dead: { inference-client: 1 }
finally: { settle: 30s }
expect:
  - eventually: recovers
  - eventually: every request for tokens is completed
  - eventually: no countersigned receipt stays unpaid
