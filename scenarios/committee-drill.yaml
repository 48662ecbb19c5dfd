# yaml-language-server: $schema=../scenario.schema.json
name: committee-drill
about: >-
  Two of three aggregators decide rounds while the third is cut off. One of the two is killed and restored from a backup
  that lacks those rounds, just when the other is down. It waits for that one, so no round is lost.
nodes: { bootstrap: 1, aggregator: 3, worker: 3, client: 1 }
training: { model: bowl, rounds: 45, quorum: 30%, roundTimeout: 1s }
network: { profile: wan }
faults:
  - { id: restore, at: round 2, for: 6s, restore: { nodes: { id: aggregator-01 }, down: 200ms, recoversWithin: 12s } }
  - { id: cut-off, at: round 2, for: 6500ms, partition: [{ id: aggregator-00 }, rest] }
  - { id: outage, at: round 2 + 6s, kill: { id: aggregator-02 }, restart: 4s }
expect:
  - always: no acknowledged entry is lost
  - always: a restored member recovers in time
  - sometimes: a member restored from its peers
  - eventually: training finished
