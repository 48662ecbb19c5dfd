# The times of the faults fit this seed. With `--set chain-replication.bug=none` the run passes.
name: chain-replication-partial-write-kept-witness
about: Faults that show the bug of partial-write-kept.yaml.
seed: 5
roles:
  replica: ./chain-replication.ts
  master: ./chain-replication.ts
  gateway: ./chain-replication.ts
nodes: { replica: 3, master: 1, gateway: 1 }
workload: { clients: 5, calls: 250, keys: 10, mix: { get: 4, put: 1 }, timeout: 1s }
chain-replication: { bug: partial-write-kept }
faults:
  # The head saves the first write of a key, and crashes before its successor has it.
  - id: forward-held
    at: 1s
    for: 300ms
    link: { from: { id: replica-00 }, to: { id: replica-01 }, messages: [Forward], hold: true }
  - { id: head-crashes, at: 1200ms, powerOff: { id: replica-00 }, restart: 800ms }
  # It returns as the tail, and a read gets that value. After its second crash, a read finds the key empty.
  - { id: tail-crashes, at: 4200ms, kill: { id: replica-00 }, restart: 3s }
expect:
  - always: linearizable
  - eventually: 150 calls are answered
limits: { afterCalls: 1s }
