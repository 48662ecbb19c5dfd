# yaml-language-server: $schema=../scenario.schema.json
name: paid-inference
about: >-
  Clients pay for each share of a request on a ledger. One server forges its results and forfeits its pay, one inflates its receipts, and
  one restarts while it settles. One client never countersigns, and runs out of credit. A single validator keeps the run short.
nodes: { validator: 1, layer-server: 4, inference-client: 2 }
inference:
  model: tiny
  weightsOn: [0, 1, 2, 3]
  cacheTokens: 128
  verifyEvery: 2
  patience: 1s
  requests:
    - { at: 1s, prompt: Mars is, tokensMax: 8 }
    - { at: 1s, prompt: The Sun is, tokensMax: 24 }
    - { at: 1200ms, prompt: An orrery is, tokensMax: 4 }
placement:
  askEvery: 5s
  servers:
    layer-server-00: { layers: [0, 8] }
    layer-server-01: { layers: [0, 8] }
    layer-server-02: { layers: [0, 8] }
    layer-server-03: { layers: [0, 8] }
receipts: { every: 4, credit: 16, price: 10, retryAfter: 300ms, giveUpAfter: 2s, settleAfter: 500ms }
chain: { statusEvery: 250ms }
ledger: { reputationTier: 100 }
# Clients try the two cheats first, because they are the fastest.
devices:
  - { nodes: { layer-server: 0..1 }, speed: 10 GFLOP/s }
  - { nodes: { layer-server: 3..3 }, speed: 200 MFLOP/s }
network: { profile: lan }
wrap:
  layer-server:
    - { ids: [layer-server-00], as: false-activations }
    - { ids: [layer-server-01], as: overcharger }
  inference-client: { ids: [inference-client-01], as: non-payer }
faults:
  - { id: restart, at: { observe: order-signed }, kill: { id: layer-server-02 }, restart: 200ms }
limits: { virtualTime: 30s }
expect:
  - always: every released token is what one machine computes
  - sometimes: a convicted server forfeited its pay
  - sometimes: an inflated receipt was refused
  - sometimes: a client ran out of credit
  - sometimes: a reputation moved on the ledger
  - eventually: the ledger pays every receipt that an honest client has countersigned
