# "all summers come to the same sum" is broken at 2.060948 s, summer-01.
# - 2.060948 s summer-01: summer-01 came to 3930.7365424947698
# Found in order-dependence with seed 2 and made smaller by `orrery shrink`: from 2 faults and 4
# nodes to 0 faults and 4 nodes.
# There: npx orrery run test/canaries/order-dependence/order-dependence.yaml --seed 2
# Here: npx orrery run test/canaries/order-dependence/found.yaml
# 4 removals tried, none fails the same way: 4 pass.
name: order-dependence-shrunk
about: '"all summers come to the same sum" is broken: the sums 3930.7365424947693 and 3930.7365424947698 are of the same numbers.'
seed: 2
roles: { summer: ./summer.ts, source: ./source.ts }
nodes: { source: 2, summer: 2 }
expect:
  - always: all summers come to the same sum
  - sometimes: a sum was told
limits: { virtualTime: 1m }
