# "a question is asked forty times at most" is broken at 2.250020 s, caller-01.
# - 2.250020 s caller-01: 32 copies at once
# Found in unbounded-retry with seed 1 and made smaller by `orrery shrink`: from 4 faults and 4
# nodes to 2 faults and 2 nodes.
# There: npx orrery run test/canaries/unbounded-retry/unbounded-retry.yaml --seed 1
# Here: npx orrery run test/canaries/unbounded-retry/found.yaml
# 4 removals tried, none fails the same way: 3 pass, 1 fail in another way.
name: unbounded-retry-shrunk
about: '"a question is asked forty times at most" is broken: question 4 of caller-01 was asked 63 times.'
seed: 1
roles: { desk: ./desk.ts, caller: ./caller.ts }
nodes: { caller: [ 1 ], desk: 1 }
network: { profile: lan }
faults:
  - { id: gate-desk-00, at: 900ms, for: 500ms, gate: { from: { id: desk-00 }, to: { id: caller-01 } } }
  - { id: partition-caller-01, at: 1300ms, for: 1s, partition: [ { id: caller-01 }, { id: desk-00 } ] }
expect:
  - always: a question is asked forty times at most
  - sometimes: a question was repeated
limits: { virtualTime: 1m }
