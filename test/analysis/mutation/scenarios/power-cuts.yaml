# yaml-language-server: $schema=../../../../scenario.schema.json
name: mutation-power-cuts
about: The power fails right after members have said something, while their slow disks are still at it.
nodes: { bootstrap: 1, aggregator: 3, worker: 4, client: 1 }
training: { model: bowl, dimensions: 8, rounds: 8, quorum: 50% }
committee: { checkpointEvery: 1 }
network: { profile: wan }
disk: { save: 150ms }
faults:
  - { id: cut-2, at: { observe: round-closed, where: { round: 2 }, after: 1ms }, powerOff: { aggregator: all }, restart: 300ms }
  - { id: cut-4, at: { observe: round-closed, where: { round: 4 }, after: 30ms }, powerOff: { aggregator: all }, restart: 300ms }
  - { id: cut-5, at: { observe: round-closed, where: { round: 5 }, after: 100ms }, powerOff: { aggregator: all }, restart: 300ms }
  - { id: cut-6, at: { observe: leader-elected, where: { term: 3 }, after: 1ms }, powerOff: { aggregator: all }, restart: 200ms }
expect:
  - always: one model per round
  - always: committed rounds only grow
  - sometimes: a member restored from its own disk
  - eventually: training finished
limits: { virtualTime: 90s }
