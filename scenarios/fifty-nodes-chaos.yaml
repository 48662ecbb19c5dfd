# yaml-language-server: $schema=../scenario.schema.json
name: fifty-nodes-chaos
about: Fifty nodes on slow devices train a surrogate for a minute of virtual time, with other faults for each seed, and come to their end.
nodes: { bootstrap: 3, aggregator: 5, worker: 40, client: 2 }
training:
  model: bowl
  dimensions: 64
  rounds: 4
  quorum: 50%
  roundTimeout: 12s
  heartbeatEvery: 10s
  deviationMin: 1s
  resendAfter: 10s
membership: { announceEvery: 30s, presenceTimeout: 90s, exchangeEvery: 5s }
committee: { heartbeatEvery: 2s, electionTimeout: 6s, checkpointEvery: 2 }
network: { profile: wan, loss: 0.5% }
device: { speed: 35000 FLOP/s }
disk: { save: 60ms }
# The nodes have joined and elected a leader by then; the first round opens soon after.
warm: { until: 11s, starts: 8, cold: 10% }
chaos:
  until: 45s
  strikes: 6..24
  atOnce: { bootstrap: 1, aggregator: 2, worker: all }
  dead: { bootstrap: 1, aggregator: 1, worker: 6 }
  aim: { aggregator: leader }
  at: [round-opened, round-merging, round-proposed, round-closed]
  lasting: 100ms..8s
  recovery: 8s
expect:
  - always: one model per round
  - always: committed rounds only grow
  - sometimes: a round closed without full attendance
  - sometimes: a member restored from its own disk
  - sometimes: a leader was elected again
  - sometimes: an aggregator took workers over
  - eventually: training finished
# A task that begins on a slowed device stays slow: an evaluation may take 500 times as long, which is minutes.
limits: { virtualTime: 15m }
