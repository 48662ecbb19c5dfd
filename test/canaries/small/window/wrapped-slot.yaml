# Held out
name: window-wrapped-slot
about: A segment arrives one turn of the ring late, and is delivered in the place of another.
roles: { sender: ./window.ts, receiver: ./window.ts }
nodes: { sender: 1, receiver: 1 }
window: { bug: wrapped-slot }
chaos: { until: 8s, atOnce: { sender: 1, receiver: 1 }, kinds: [kill, powerOff, pause, partition, gate, link, disk] }
expect:
  - always: segments are delivered in order
  - sometimes: delivered
limits: { virtualTime: 12s }
