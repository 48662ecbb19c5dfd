# yaml-language-server: $schema=../scenario.schema.json
name: rolling-restarts
about: Every aggregator restarts in turn, and then once more, its last write torn, and each one finds its place again.
nodes: { bootstrap: 3, aggregator: 5, worker: 20, client: 2 }
training: { dataset: digits, model: mlp, rounds: 14 }
network: { profile: wan, loss: 0.5% }
disk: { save: 100ms }
committee: { checkpointEvery: 1 }
faults:
  - { id: torn, at: 0s, disk: { nodes: { aggregator: all }, tornWrites: true } }
  - { id: restart-0, at: { observe: round-proposed, where: { round: 2 }, after: 190ms }, kill: { aggregator: 0..0 }, restart: 1s }
  - { id: restart-1, at: { observe: round-proposed, where: { round: 3 }, after: 190ms }, kill: { aggregator: 1..1 }, restart: 1s }
  - { id: restart-2, at: { observe: round-proposed, where: { round: 4 }, after: 190ms }, kill: { aggregator: 2..2 }, restart: 1s }
  - { id: restart-3, at: { observe: round-proposed, where: { round: 5 }, after: 190ms }, kill: { aggregator: 3..3 }, restart: 1s }
  - { id: restart-4, at: { observe: round-proposed, where: { round: 6 }, after: 190ms }, kill: { aggregator: 4..4 }, restart: 1s }
  - { id: again-0, at: { observe: round-proposed, where: { round: 7 }, after: 190ms }, kill: { aggregator: 0..0 }, restart: 1s }
  - { id: again-1, at: { observe: round-proposed, where: { round: 8 }, after: 190ms }, kill: { aggregator: 1..1 }, restart: 1s }
  - { id: again-2, at: { observe: round-proposed, where: { round: 9 }, after: 190ms }, kill: { aggregator: 2..2 }, restart: 1s }
  - { id: again-3, at: { observe: round-proposed, where: { round: 10 }, after: 190ms }, kill: { aggregator: 3..3 }, restart: 1s }
  - { id: again-4, at: { observe: round-proposed, where: { round: 11 }, after: 190ms }, kill: { aggregator: 4..4 }, restart: 1s }
  - { id: leader-once-more, at: { observe: round-proposed, where: { round: 12 }, after: 5ms }, kill: { aggregator: leader }, restart: 1s }
expect:
  - always: one model per round
  - always: a restored member takes its newest checkpoint
  - sometimes: a member restored from its own disk
  - sometimes: an aggregator took workers over
  - eventually: training finished
