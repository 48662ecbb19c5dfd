# yaml-language-server: $schema=../scenario.schema.json
name: half-of-them-slow
about: Half of the workers compute ten times slower. FedBuff waits for none; the study fedbuff-against-rounds compares it with rounds.
nodes: { parameter-server: 1, async-worker: 20 }
asynchronous: { dataset: digits, model: mlp, hidden: 24, rate: 0.2, momentum: 0.5, localSteps: 13, buffer: 10, rounds: 15 }
network: { profile: wan }
device: { speed: 200 MFLOP/s }
faults:
  - { id: slow-devices, at: 0s, slow: { nodes: { async-worker: 10..19 }, factor: 10 } }
expect:
  - always: each update counts at most once
  - always: counted updates are within the bound on staleness
  - sometimes: a stale update counted
  - eventually: the last buffer was applied
  - atEnd: { accuracy: ">= 0.90" }
