name: yjs
about: Four editors end with the same text, although their relay twice forgets it.
roles:
  relay: { program: ./yjs/relay.mjs }
  editor: { program: ./yjs/editor.mjs }
nodes: { relay: 1, editor: 4 }
faults:
  - { id: crash, at: 5s, kill: { id: relay-00 }, restart: 3s }
  - { id: split, at: 11s, for: 8s, partition: [{ editor: 0..1 }, rest] }
  - { id: power, at: 22s, powerOff: { id: relay-00 }, restart: 2s }
expect:
  - eventually: result
limits: { virtualTime: 105s }
