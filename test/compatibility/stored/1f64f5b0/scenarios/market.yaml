name: market
about: A requester and its provider die in the middle of a job, so the job's items stay on their disks.
draws: 2
nodes: { validator: 1, requester: 1, provider: 1, auditor: 3 }
simplex: { steadyBlocks: true }
ledger: { market: {} }
market: { jobs: 1, steps: 4 }
faults:
  - { id: crash, at: { observe: training-begun }, kill: { ids: [requester-00, provider-00] } }
limits: { virtualTime: 20s }
expect:
  - sometimes: training-begun
