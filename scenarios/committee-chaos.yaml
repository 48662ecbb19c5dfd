# yaml-language-server: $schema=../scenario.schema.json
name: committee-chaos
about: Each seed draws other faults for a committee of five, at the steps of its commits too; then a healed core must come to its end.
nodes: { bootstrap: 3, aggregator: 5, worker: 8, client: 2 }
training: { model: bowl, dimensions: 16, rounds: 20, quorum: 50% }
committee: { checkpointEvery: 2 }
network: { profile: wan, loss: 0.5% }
disk: { save: 80ms }
chaos:
  until: 14s
  strikes: 8..24
  atOnce: { bootstrap: 1, aggregator: 2, worker: all }
  dead: { bootstrap: 1, aggregator: 2, worker: 2 }
  aim: { aggregator: leader }
  at: [round-opened, round-merging, round-proposed, round-closed]
  recovery: 4s
expect:
  - always: one model per round
  - always: committed rounds only grow
  - sometimes: a round closed without full attendance
  - sometimes: a worker was suspected
  - sometimes: a worker returned
  - sometimes: a worker resumed from disk
  - sometimes: a member restored from its own disk
  - sometimes: a member installed a checkpoint
  - sometimes: a leader was elected again
  - sometimes: an aggregator took workers over
  - eventually: training finished
limits: { virtualTime: 4m }
