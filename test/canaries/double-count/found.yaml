# "a ballot is counted once" is broken at 4.054507 s, ballot-box-00.
# - 4.054507 s ballot-box-00: ballot 7 of voter-02 was counted after event 58 already
# Found in double-count with seed 6 and made smaller by `orrery shrink`: from 6 faults and 4 nodes
# to 1 fault and 2 nodes.
# There: npx orrery run test/canaries/double-count/double-count.yaml --seed 6
# Here: npx orrery run test/canaries/double-count/found.yaml
# 3 removals tried, none fails the same way: 2 pass, 1 fail in another way.
name: double-count-shrunk
about: '"a ballot is counted once" is broken: ballot 7 of voter-02 was counted twice.'
seed: 6
roles: { ballot-box: ./box.ts, voter: ./voter.ts }
nodes: { ballot-box: 1, voter: [ 2 ] }
faults:
  - { id: late-ballot-cast, frame: { identity: voter-02#0>ballot-box-00 BallotCast ballot=7 attempt=0 /0, verdict: delay, delay: 500ms } }
expect:
  - always: a ballot is counted once
  - sometimes: a ballot was repeated
limits: { virtualTime: 1m }
