name: unsaved-phone-keys
about: A phone's disk is full at its first start. It restarts later, and its next card is lost.
seed: 1892451161
salt: 255
nodes: { phone: [ 0, 2 ] }
mesh: { neighbours: line, messages: 0, posts: 0 }
operate:
  - { id: call-1, at: 1s, node: phone-00, name: send, input: { to: phone-02, text: hello } }
  - { id: call-2, at: 10s, node: phone-02, name: send, input: { to: phone-00, text: hello to you } }
  - { id: call-3, at: 21s, node: phone-00, name: send, input: { to: phone-02, text: still there? }, expect: answered }
  - { id: call-4, at: { observe: world-operation-ended, where: { call: call-3 }, after: 1ms }, node: phone-02, name: receive, input: { waitMs: 9000 } }
disk: { save: 100ms }
faults:
  - { id: disk-phone-00, at: 0us, for: 1ms, drawn: true, disk: { nodes: { id: phone-00 }, full: true } }
  - { id: kill-phone-00, at: 4s, drawn: true, kill: { id: phone-00 }, restart: 1ms }
  - { id: partition-30, at: 5s, for: 100ms, drawn: true, partition: [ { id: phone-00 }, { id: phone-02 } ] }
finally: { heal: 10s, settle: 140s }
expect:
  - eventually: every message arrives unless its sender or recipient stops
limits: { virtualTime: 3640s, afterCalls: 0us, events: 200000000 }
