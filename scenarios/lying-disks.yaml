# yaml-language-server: $schema=../scenario.schema.json
name: lying-disks
about: The disks of two aggregators lose what they acknowledged. Both forget, say so, and learn from the others again.
nodes: { bootstrap: 3, aggregator: 5, worker: 20, client: 2 }
training: { dataset: digits, model: mlp, rounds: 12 }
committee: { trustDisk: false }
network: { profile: wan, loss: 0.5% }
faults:
  - { id: lies, at: 0s, disk: { nodes: { aggregator: 0..1 }, lyingSync: true } }
  - { id: first-crash, at: round 4 + 30ms, powerOff: { aggregator: 0..0 }, restart: 2s }
  - { id: second-crash, at: round 6 + 30ms, powerOff: { aggregator: 0..1 }, restart: 2s }
expect:
  - always: one model per round
  - always: one log entry at each index
  - sometimes: a member restored from its peers
  - eventually: training finished
