# Held out
name: fencing-unsaved-fence
about: The store restarts after a read, and accepts a write from a former holder of the lease.
roles: { lock: ./fencing.ts, worker: ./fencing.ts, store: ./fencing.ts }
nodes: { lock: 1, worker: 2, store: 1 }
fencing: { bug: unsaved-fence }
chaos: { until: 8s, atOnce: { worker: 1, store: 1 }, kinds: [kill, powerOff, pause, partition, gate, link, disk] }
expect:
  - always: each write raises the number
  - sometimes: written
limits: { virtualTime: 12s }
