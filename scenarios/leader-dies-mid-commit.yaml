# yaml-language-server: $schema=../scenario.schema.json
name: leader-dies-mid-commit
about: Whoever leads dies at each step of a commit and comes back. No round is lost, and none gets two models.
nodes: { bootstrap: 3, aggregator: 5, worker: 20, client: 2 }
training: { dataset: digits, model: mlp, rounds: 12 }
network: { profile: wan, loss: 0.5% }
faults:
  - { id: before-adding-up, at: { observe: round-merging, where: { round: 2 } }, kill: { aggregator: leader }, restart: 3s }
  - { id: before-proposing, at: { observe: round-proposed, where: { round: 4 } }, kill: { aggregator: leader }, restart: 3s }
  - { id: while-saving, at: { observe: round-proposed, where: { round: 6 }, after: 1ms }, powerOff: { aggregator: leader }, restart: 3s }
  - { id: while-sending, at: { observe: round-proposed, where: { round: 8 }, after: 30ms }, kill: { aggregator: leader }, restart: 3s }
  - { id: once-decided, at: { observe: round-closed, where: { round: 10 } }, kill: { aggregator: leader }, restart: 3s }
expect:
  - always: one model per round
  - always: committed rounds only grow
  - sometimes: a leader was elected again
  - sometimes: a member restored from its own disk
  - sometimes: an aggregator took workers over
  - eventually: training finished
