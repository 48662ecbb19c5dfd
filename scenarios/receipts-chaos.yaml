# yaml-language-server: $schema=../scenario.schema.json
name: receipts-chaos
about: >-
  Each seed draws other faults for a client, two servers and the validator that settles their receipts. No receipt is
  paid twice.
nodes: { validator: 1, layer-server: 2, inference-client: 1 }
inference:
  weightsOn: [0, 1]
  cacheTokens: 64
  verifyEvery: off
  requests:
    - { at: 500ms, prompt: Mars, tokensMax: 4, times: 2, every: 1s }
placement:
  askEvery: 2s
  servers: { layer-server-00: { layers: [0, 8] }, layer-server-01: { layers: [0, 8] } }
receipts: { every: 2, credit: 64, price: 10, retryAfter: 300ms, settleAfter: 500ms }
simplex: { delta: 1s, emptyBlockAfter: 1500ms }
network: { profile: wan }
disk: { save: 30ms }
chaos:
  until: 4s
  atOnce: { validator: 1, layer-server: all, inference-client: 1 }
  kinds: [kill, powerOff, pause, slow, partition, gate, link, disk, tornWrites, clock, compute]
  at: [receipt-countersigned, order-signed, receipt-settled]
limits: { virtualTime: 5m }
expect:
  - sometimes: a receipt was settled
  - sometimes: work-written-off
  - eventually: every request for tokens is completed
  - eventually: the ledger pays every receipt that an honest client has countersigned
