# A hunt of seeds found these faults. With `--set termination.bug=none` the run passes.
name: termination-single-wave-witness
about: Faults that show the bug of single-wave.yaml.
seed: 29
roles: { detector: ./termination.ts, worker: ./termination.ts }
nodes: { detector: 1, worker: 3 }
termination: { bug: single-wave }
faults:
  - { id: chaos-pause-04, at: 3639667us, for: 1485387us, drawn: true, pause: { id: worker-00 } }
  - { id: chaos-pause-07, at: 5530639us, for: 222675us, drawn: true, pause: { id: worker-00 } }
expect:
  - always: no work follows termination
  - sometimes: terminated
limits: { virtualTime: 12s }
