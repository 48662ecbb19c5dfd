# "a lease is used by its holder alone" is broken at 10.501020 s, holder-00.
# - 10.501020 s holder-00: holder-00 used lease 9
# Found in clock-trust with seed 9 and made smaller by `orrery shrink`: from 4 faults and 3 nodes to
# 1 fault and 3 nodes.
# There: npx orrery run test/canaries/clock-trust/clock-trust.yaml --seed 9
# Here: npx orrery run test/canaries/clock-trust/found.yaml
# 4 removals tried, none fails the same way: 3 pass, 1 fail in another way.
name: clock-trust-shrunk
about: '"a lease is used by its holder alone" is broken: lease 9 was used while lease 10 was in force.'
seed: 9
roles: { arbiter: ./arbiter.ts, holder: ./holder.ts }
nodes: { arbiter: 1, holder: 2 }
network: { profile: lan }
faults:
  - { id: clock-holder-00, at: 8s, clock: { nodes: { id: holder-00 }, jump: -200ms } }
expect:
  - always: a lease is used by its holder alone
  - sometimes: a lease was used
limits: { virtualTime: 1m }
