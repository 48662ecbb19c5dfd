# "no addition is lost" is broken at 1.148320 s, till-00.
# - 1.148320 s till-00: the till holds 1
# Found in lost-update with seed 1 and made smaller by `orrery shrink`: from 4 faults and 4 nodes to
# 0 faults and 3 nodes.
# There: npx orrery run test/canaries/lost-update/lost-update.yaml --seed 1
# Here: npx orrery run test/canaries/lost-update/found.yaml
# 3 removals tried, none fails the same way: 2 pass, 1 fail in another way.
name: lost-update-shrunk
about: '"no addition is lost" is broken: 2 additions were accepted and the total is 1.'
seed: 1
roles: { till: ./till.ts, adder: ./adder.ts }
nodes: { adder: [ 1, 2 ], till: 1 }
expect:
  - always: no addition is lost
  - sometimes: a total was written
limits: { virtualTime: 1m }
