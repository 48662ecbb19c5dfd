# yaml-language-server: $schema=../../scenario.schema.json
# The run ended as stalled: a training in which no worker took part any more never ended, and its client could not end it.
# All workers leave after round 2, whose leader dies. The next one knows that no worker takes part, and gathered workers as at the
# beginning, without a limit. The client wants to stop after round 2, but hears of a round only when it is reported: the member that
# reported it is dead, and no other round will come.
# Fixed: where all workers have left, and too few workers have asked to take part within joinTimeout, the leader ends the training.
# Found as test/analysis/mutation/scenarios/leaving-soon.yaml with seed 17 and buggify=100%. `orrery shrink` came to another stall,
# a single aggregator that dies, so this is the scenario whole.
name: nobody-left
about: All workers leave, and the leader dies before the client hears of the last round. The training ends with a reason.
seed: 17
nodes: { bootstrap: 1, aggregator: 3, worker: 4, client: 1 }
training: { model: bowl, dimensions: 8, rounds: 9, quorum: 50%, joinTimeout: 3s, roundTimeout: 2s }
worker: { leaveAfterRound: 2 }
client: { stopAfterRound: 2 }
network: { profile: wan }
faults:
  - { id: leader-dies, at: { observe: round-closed, where: { round: 2 }, after: 100ms }, kill: { aggregator: leader } }
  - { id: slow-link, at: 3s, link: { from: { client: all }, to: { aggregator: all }, delay: 2s } }
buggify: 100%
expect:
  - sometimes: training was stopped
limits: { virtualTime: 60s }
