# "a total never falls" is broken at 2.801521 s, meter-00.
# - 2.801521 s meter-00: the meter shows -1955324330
# Found in overflow with seed 2 and made smaller by `orrery shrink`: from 2 faults and 3 nodes to 0
# faults and 3 nodes.
# There: npx orrery run test/canaries/overflow/overflow.yaml --seed 2
# Here: npx orrery run test/canaries/overflow/found.yaml
# 3 removals tried, none fails the same way: 2 pass, 1 fail in another way.
name: overflow-shrunk
about: '"a total never falls" is broken: the total fell from 2104009269 to -1955324330.'
seed: 2
roles: { meter: ./meter.ts, consumer: ./consumer.ts }
nodes: { consumer: 2, meter: 1 }
network: { profile: lan }
expect:
  - always: a total never falls
  - sometimes: an amount was metered
limits: { virtualTime: 1m }
