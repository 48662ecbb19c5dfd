# yaml-language-server: $schema=../../../../scenario.schema.json
name: mutation-failing-merges
about: An evaluation fails, and does again while a merge takes long; a longer merge fails when its leader was cut off and leads no more.
nodes: { bootstrap: 1, aggregator: 3, worker: 4, client: 1 }
training: { model: bowl, dimensions: 8, rounds: 40, quorum: 50%, roundTimeout: 2s, retryAfter: 300ms }
network: { profile: lan, keepAlive: 500ms, stallLimit: 500ms, dialTimeout: 300ms }
device: { speed: 0.05 MFLOP/s, spread: 0 }
faults:
  - { id: evaluation, at: { observe: round-closed, where: { round: 2 } }, for: 150ms, compute: { nodes: { aggregator: leader }, fail: 100% } }
  - { id: long-merge, at: { observe: round-merging, where: { round: 3 } }, for: 1us, slow: { nodes: { aggregator: leader }, factor: 400 } }
  - { id: evaluation-again, at: { observe: round-merging, where: { round: 3 } }, for: 2s, compute: { nodes: { aggregator: leader }, fail: 100% } }
  - { id: longer-merge, at: { observe: round-merging, where: { round: 6 } }, for: 1us, slow: { nodes: { aggregator: leader }, factor: 700 } }
  - { id: cut, at: { observe: round-merging, where: { round: 6 } }, for: 5s, partition: [all, { aggregator: leader }] }
  - { id: merge, at: { observe: round-merging, where: { round: 6 } }, for: 10s, compute: { nodes: { aggregator: leader }, fail: 100% } }
expect:
  - always: one model per round
  - sometimes: a leader was elected again
  - eventually: training finished
limits: { virtualTime: 120s }
