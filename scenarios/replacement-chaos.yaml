# yaml-language-server: $schema=../scenario.schema.json
name: replacement-chaos
about: Two of three aggregators are replaced during a training, while each seed draws other faults.
nodes: { bootstrap: 1, aggregator: 5, worker: 2, client: 1 }
training: { model: bowl, dimensions: 4, rounds: 24 }
committee: { checkpointEvery: 2 }
network: { profile: wan }
disk: { save: 30ms }
faults:
  - { id: first-removal, at: round 2, leave: { id: aggregator-01 }, roster: true }
  - { id: first-replacement, at: round 2, join: { id: aggregator-03 }, roster: true }
  - id: second-replacement
    at: { observe: round-closed, where: { round: 4 } }
    join: { id: aggregator-04 }
    roster: true
  # A member may go only once the others are a majority without it.
  - id: second-removal
    at: { observe: members-changed, where: { added: aggregator-03 } }
    leave: { id: aggregator-00 }
    roster: true
chaos:
  until: 12s
  strikes: 4..12
  atOnce: { aggregator: 2 }
  aim: { aggregator: leader }
  at: [members-changed, leader-elected, checkpoint-saved]
  recovery: 1s
expect:
  - always: one model per round
  - always: members change one at a time
  - always: majorities are counted among the latest members
  - sometimes: a member was removed
  - sometimes: a member was added
  - sometimes: a member installed a checkpoint
  - sometimes: a leader was elected again
  - eventually: training finished
limits: { virtualTime: 3m }
