# A hunt of seeds found these faults. With `--set window.bug=none` the run passes.
name: window-wrapped-slot-witness
about: Faults that show the bug of wrapped-slot.yaml.
seed: 59
roles: { sender: ./window.ts, receiver: ./window.ts }
nodes: { sender: 1, receiver: 1 }
window: { bug: wrapped-slot }
faults:
  - { id: chaos-partition-01, at: 443311us, for: 239431us, drawn: true, partition: [ { id: receiver-00 }, { id: sender-00 } ] }
  - { id: chaos-powerOff-04, at: 5083003us, drawn: true, powerOff: { id: sender-00 }, restart: 346735us }
  - { id: chaos-gate-05, at: 3311735us, for: 422148us, drawn: true, gate: { from: { id: sender-00 }, to: { id: receiver-00 } } }
  - { id: chaos-powerOff-08, at: 1769634us, drawn: true, powerOff: { id: receiver-00 }, restart: 746434us }
  - { id: chaos-partition-09, at: 1210228us, for: 898748us, drawn: true, partition: [ { id: sender-00 }, { id: receiver-00 } ] }
  - { id: chaos-gate-12, at: 5137227us, for: 566473us, drawn: true, gate: { from: { id: receiver-00 }, to: { id: sender-00 } } }
  - { id: chaos-partition-13, at: 2559670us, for: 201212us, drawn: true, partition: [ { id: sender-00 }, { id: receiver-00 } ] }
  - { id: chaos-powerOff-20, at: 7102964us, drawn: true, powerOff: { id: sender-00 }, restart: 498125us }
expect:
  - always: segments are delivered in order
  - sometimes: delivered
limits: { virtualTime: 12s }
