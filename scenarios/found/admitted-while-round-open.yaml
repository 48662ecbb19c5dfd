# yaml-language-server: $schema=../../scenario.schema.json
# "a round that closes before its time counts every worker that is not suspected" was broken at 11.222380 s, aggregator-03.
# worker-05 comes late. aggregator-02, which serves no worker yet, learns first that round 3 is decided, opens round 4 without
# a message, because no worker is affected, and offers an empty and complete part. Only then the committee admits worker-05, and
# aggregator-02 is to serve it. aggregator-03 leads, learns of both, and closes round 4 from the parts that are offered: the
# newcomer takes part from round 5 on, as it should.
# Fixed: the property was wrong. It counted a round as open from the first `round-opened` on, which a member that serves
# no worker does not observe; now from the decision of the round before on, as the log has it.
# Found in test/analysis/mutation/scenarios/shorthanded.yaml with seed 5 and chaos.buggify=100%, and made smaller by
# `orrery shrink`: from 4 faults and 14 nodes to 2 faults and 7 nodes.
# 10 removals tried, none fails the same way: 9 pass, 1 cannot be run.
name: admitted-while-round-open
about: A worker is admitted between two members' openings of one round. The round closes without it, and that is no broken promise.
seed: 5
nodes: { aggregator: [ 2, 3 ], bootstrap: 2, client: 1, worker: [ 3, 5 ] }
committee: { checkpointEvery: 1, trustDisk: false }
training:
  model: bowl
  dimensions: 8
  rounds: 4
  quorum: 50%
  roundTimeout: 3s
  joinTimeout: 3s
  aggregate: centered-clipping
  byzantine: 0
  clippingRadius: 1
faults:
  - { id: late, at: 50ms, kill: { id: worker-05 }, restart: 8s }
  - { id: full, at: round 3, for: 2s, disk: { nodes: { aggregator: leader }, full: true } }
buggify: 100%
expect:
  - always: a round that closes before its time counts every worker that is not suspected
  - sometimes: a leader was elected again
limits: { virtualTime: 90s }
