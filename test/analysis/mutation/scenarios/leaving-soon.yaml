# yaml-language-server: $schema=../../../../scenario.schema.json
name: mutation-leaving-soon
about: All workers leave after two rounds, and the client stops a training in which nobody takes part any more.
nodes: { bootstrap: 1, aggregator: 3, worker: 4, client: 1 }
training: { model: bowl, dimensions: 8, rounds: 9, quorum: 50%, joinTimeout: 3s, roundTimeout: 2s }
worker: { leaveAfterRound: 2 }
client: { stopAfterRound: 2 }
network: { profile: wan }
faults:
  - { id: leader-dies, at: { observe: round-closed, where: { round: 2 }, after: 100ms }, kill: { aggregator: leader } }
  - { id: slow-link, at: 3s, link: { from: { client: all }, to: { aggregator: all }, delay: 2s } }
expect:
  - always: one model per round
  - sometimes: training was stopped
limits: { virtualTime: 60s }
