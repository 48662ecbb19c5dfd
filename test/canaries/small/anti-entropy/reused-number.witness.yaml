# A search found these faults. With `--set anti-entropy.bug=none` the run passes.
name: anti-entropy-reused-number-witness
about: Faults that show the bug of reused-number.yaml.
seed: 772605639
roles: { replica: ./anti-entropy.ts }
nodes: { replica: 3 }
anti-entropy: { bug: reused-number }
workload: { clients: 2, every: 400ms, until: 8s }
faults:
  - { id: disk-3, at: 1699157us, for: 207191us, drawn: true, disk: { nodes: { id: replica-01 }, stall: true } }
  - { id: kill-4, at: 1906346us, drawn: true, kill: { id: replica-01 }, restart: 1ms }
reseed:
  - { at: 0us, salt: 1639575579 }
expect:
  - always: the copies agree after 12 s
limits: { virtualTime: 14s }
