name: damaged-phone
about: A phone restarts with a torn record, and a sender's clock is behind.
seed: 3906606893
nodes: { phone: 6 }
mesh: { messages: 8, sendFrom: 1s, sendUntil: 30s }
network: { profile: bluetooth }
disk: { save: 100ms }
faults:
  - { id: kill-phone-00, at: 2s, drawn: true, kill: { id: phone-00 }, restart: 1300ms }
  - { id: partition-phone-03, at: 6100ms, for: 2s, drawn: true, partition: [ { id: phone-03 }, { ids: [ phone-04, phone-05 ] } ] }
  - { id: kill-phone-00-2, at: 10s, drawn: true, kill: { id: phone-00 }, restart: 1ms }
  - { id: clock-phone-03, at: 10s, drawn: true, clock: { nodes: { id: phone-03 }, jump: -3s } }
  - { id: disk-phone-00, at: 11s, for: 200ms, drawn: true, disk: { nodes: { id: phone-00 }, tornWrites: true } }
  - { id: kill-phone-00-3, at: 11100ms, drawn: true, kill: { id: phone-00 }, restart: 500ms }
finally: { heal: 11800ms, settle: 140s }
radio:
  width: 17
  height: 17
  range: 25
  places: []
  links: 8
  opens: 3
  scanFor: 5s
  restFor: 10s
  step: 1s
expect:
  - eventually: every message arrives unless its sender or recipient stops
limits: { virtualTime: 3640s, afterCalls: 0us, events: 200000000 }
