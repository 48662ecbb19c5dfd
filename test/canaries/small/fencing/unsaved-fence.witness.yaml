# A hunt of seeds found these faults. With `--set fencing.bug=none` the run passes.
name: fencing-unsaved-fence-witness
about: Faults that show the bug of unsaved-fence.yaml.
seed: 152
roles: { lock: ./fencing.ts, worker: ./fencing.ts, store: ./fencing.ts }
nodes: { lock: 1, worker: 2, store: 1 }
fencing: { bug: unsaved-fence }
faults:
  - { id: chaos-kill-02, at: 7330815us, drawn: true, kill: { id: store-00 }, restart: 107709us }
  - { id: chaos-kill-07, at: 6001587us, drawn: true, kill: { id: worker-00 }, restart: 1998413us }
  - { id: chaos-partition-15, at: 6270286us, for: 576101us, drawn: true, partition: [ { worker: all }, { id: store-00 } ] }
  - { id: chaos-partition-18, at: 6866009us, for: 165748us, drawn: true, partition: [ { worker: all }, { id: store-00 } ] }
expect:
  - always: each write raises the number
  - sometimes: written
limits: { virtualTime: 12s }
