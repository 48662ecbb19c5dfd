name: repeated-receipt
about: Copies of a receipt reach a server together. Its disk stalls after the first saves, and it is killed.
seed: 1672347326
salt: 781719657
nodes: { inference-client: 1, layer-server: 2, validator: 1 }
inference:
  requests:
    - prompt: Mars
      chat: false
      at: 0us
      times: 4
      every: 7s
      tokensMax: 2
      temperature: 0
  patience: 2m
  cacheTokens: 128
receipts: { price: 10 }
simplex: { delta: 1s, emptyBlockAfter: 500ms }
disk: { save: 100ms }
faults:
  - { id: chaos-tornWrites, at: 0us, for: 20s, drawn: true, disk: { nodes: all, tornWrites: true } }
  - { id: link-18, at: 6614145us, for: 3432418us, drawn: true, link: { from: { id: inference-client-00 }, to: { id: layer-server-00 }, messages: [ ReceiptCountersigned ], hold: true } }
  - { id: disk-41, at: 10390962us, for: 6s, drawn: true, disk: { nodes: { id: layer-server-00 }, stall: true } }
  - { id: kill-42, at: 11227300us, drawn: true, kill: { id: layer-server-00 }, restart: 6s }
finally: { heal: 20s, settle: 50s }
expect:
  - eventually: no countersigned receipt stays unpaid
limits: { virtualTime: 3640s, afterCalls: 0us, events: 200000000 }
