# yaml-language-server: $schema=../scenario.schema.json
name: aggregator-replaced
about: >-
  One of three aggregators is lost for good, and a new one takes its place. Then a second is lost, which the first
  committee would not have survived.
nodes: { bootstrap: 1, aggregator: 4, worker: 4, client: 1 }
training: { model: bowl, rounds: 24, quorum: 100% }
network: { profile: wan }
faults:
  - { id: first-loss, at: round 3, kill: { id: aggregator-01 } }
  - { id: removal, at: round 5, leave: { id: aggregator-01 }, roster: true }
  - { id: replacement, at: round 7, join: { id: aggregator-03 }, roster: true }
  - { id: second-loss, at: round 20, kill: { id: aggregator-00 } }
expect:
  - always: one model per round
  - always: members change one at a time
  - always: majorities are counted among the latest members
  - sometimes: a member was removed
  - sometimes: a member was added
  - eventually: training finished
