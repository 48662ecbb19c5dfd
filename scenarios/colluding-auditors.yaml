# yaml-language-server: $schema=../scenario.schema.json
name: colluding-auditors
about: >-
  Two of four auditors confirm the false work of their friend without a check. Every panel of three has an honest seat, which disputes it.
  The worker loses, and so does each auditor that has confirmed the segment.
nodes: { validator: 4, requester: 2, provider: 2, auditor: 4 }
simplex: { steadyBlocks: true }
chain: { statusEvery: 500ms }
network: { profile: lan }
device: { speed: 1 MFLOP/s, spread: 0.1 } # a check takes some blocks, so the ring attests first
ledger:
  # Under the first rules, auditors attest in public. Later rules seal their findings.
  market:
    { rules: 1, auditRateBps: 10000, probationLeases: 0, segments: 2, samples: 2, panel: 3, stakeBps: 40000, gasPerUnit: 100000 }
market:
  jobs: 2
  jobsPerBlock: 2
  steps: 8
  stepGas: 100000
  strategies: { workers: { colluding: 1 }, auditors: { colluding: 2 } }
limits: { virtualTime: 12s }
expect:
  - always: every honest worker is paid
  - always: no cheater profits
  - always: profit accounts agree with the balances
  - sometimes: a worker was refuted
  - sometimes: an auditor was slashed for a false attestation
  - eventually: every job of the requesters is settled
