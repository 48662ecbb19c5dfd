# yaml-language-server: $schema=../scenario.schema.json
name: twin-aggregator
about: >-
  One of five aggregators runs twice under one key: each copy is honest and hears its own half of the committee.
  When the halves are cut apart, both have three votes. Raft tolerates no such liar, so one round gets two models.
nodes: { bootstrap: 3, aggregator: 5, worker: 40, client: 2 }
training: { model: bowl, rounds: 20, quorum: 30% }
network: { profile: wan }
wrap:
  aggregator: { ids: [aggregator-04], as: twins, sides: [[aggregator-00, aggregator-01], [aggregator-02, aggregator-03]] }
faults:
  - id: split
    at: round 2
    partition: [{ ids: [aggregator-00, aggregator-01] }, { ids: [aggregator-02, aggregator-03] }]
    for: 20s
limits: { virtualTime: 2m }
expect:
  - breaks: one model per round
  - breaks: one log entry at each index
  - breaks: a leader has the votes of a majority
  - breaks: a committed entry is on the disks of a majority
  - breaks: every counted update was sent for that round by an admitted worker, once
  - breaks: a round that closes before its time counts every worker that is not suspected
  - sometimes: a round closed without full attendance
