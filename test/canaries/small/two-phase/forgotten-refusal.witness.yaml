# A search found these faults. With `--set two-phase.bug=none` the run passes.
name: two-phase-forgotten-refusal-witness
about: Faults that show the bug of forgotten-refusal.yaml.
seed: 706071403
roles: { coordinator: ./two-phase.ts, participant: ./two-phase.ts }
nodes: { coordinator: 1, participant: 3 }
two-phase: { bug: forgotten-refusal }
faults:
  - { id: powerOff-15, at: 5462855us, drawn: true, powerOff: { id: coordinator-00 }, restart: 266468us }
  - { id: kill-16, at: 5829572us, drawn: true, kill: { id: participant-01 }, restart: 921172us }
  - { id: powerOff-19, at: 6930729us, drawn: true, powerOff: { id: participant-01 }, restart: 398615us }
expect:
  - always: a transaction has one outcome
  - sometimes: ended
limits: { virtualTime: 12s }
