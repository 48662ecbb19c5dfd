# yaml-language-server: $schema=../../../../scenario.schema.json
name: mutation-selected
about: Two workers train in a round. Most fall silent unsuspected, later all; draws and evaluations overlap, and some fail.
nodes: { bootstrap: 1, aggregator: 3, worker: 5, client: 1 }
training: { model: bowl, dimensions: 8, rounds: 10, roundTimeout: 1s, suspectAt: off, selection: { workers: 2 } }
network: { profile: lan }
device: { speed: 0.05 MFLOP/s, spread: 0 }
faults:
  - { id: draws, at: { observe: round-closed, where: { round: 2 } }, for: 300ms, compute: { nodes: { aggregator: leader }, fail: 100% } }
  - { id: most, at: round 5, kill: { worker: 0..2 } }
  - { id: all, at: round 8, for: 6s, pause: { worker: 3..4 } }
expect:
  - sometimes: missing workers were replaced
  - eventually: training finished
limits: { virtualTime: 90s }
