name: reused-serial
about: A server whose clock is before zero loses an unsaved receipt, and then signs one for another client.
seed: 1663484976
nodes: { inference-client: 2, layer-server: 2, validator: 1 }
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
  - { id: clock-3, at: 2693us, for: 1144234us, drawn: true, clock: { nodes: { id: layer-server-00 }, jump: -1222246649us, drift: 1535ppm } }
  - { id: link-5, at: 3141us, for: 1200728us, drawn: true, link: { from: { id: layer-server-00 }, to: { id: layer-server-01 }, messages: [ LayersOffered ], hold: true } }
  - { id: kill-6, at: 5293us, drawn: true, kill: { id: layer-server-00 }, restart: 100ms }
  - { id: pause-8, at: 514372us, for: 100ms, drawn: true, pause: { id: layer-server-01 } }
  - { id: kill-9, at: 1103783us, drawn: true, kill: { id: layer-server-00 }, restart: 100ms }
  - { id: link-10, at: 1478533us, for: 1524488us, drawn: true, link: { from: { layer-server: all }, to: { id: inference-client-00 }, messages: [ LayersOffered ], hold: true } }
  - { id: disk-11, at: 2036013us, for: 6s, drawn: true, disk: { nodes: { id: layer-server-00 }, stall: true } }
  - { id: kill-15, at: 7263582us, drawn: true, kill: { id: inference-client-01 }, restart: 100ms }
  - { id: kill-16, at: 7274918us, drawn: true, kill: { id: layer-server-00 }, restart: 2338709us }
  - { id: link-43, at: 9613646us, for: 1389375us, drawn: true, link: { from: { layer-server: all }, to: { id: layer-server-01 }, messages: [ LayersAsked ], break: 100% } }
  - { id: link-45, at: 9760109us, for: 1656091us, drawn: true, link: { from: { inference-client: all }, to: { id: layer-server-00 }, messages: [ LayersAsked ], break: 100% } }
  - { id: partition-47, at: 11185468us, for: 6s, drawn: true, partition: [ { id: inference-client-00 }, rest ] }
reseed:
  - { at: 0us, salt: 558187772 }
  - { at: 8114661us, salt: 34305028 }
finally: { heal: 20s, settle: 47203227us }
expect:
  - eventually: no countersigned receipt stays unpaid
limits: { virtualTime: 3634406454us, afterCalls: 0us, events: 200000000 }
