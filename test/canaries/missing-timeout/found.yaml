# The run ends as stalled at 60.000000 s, customer-01.
# Found in missing-timeout with seed 1 and made smaller by `orrery shrink`: from 5 faults and 3
# nodes to 1 fault and 2 nodes.
# There: npx orrery run test/canaries/missing-timeout/missing-timeout.yaml --seed 1
# Here: npx orrery run test/canaries/missing-timeout/found.yaml
# 3 removals tried, none fails the same way: 2 pass, 1 fail in another way.
name: missing-timeout-shrunk
about: "The run ends as stalled: customer-01 had not finished when its virtual time was over."
seed: 1
roles: { counter: ./counter.ts, customer: ./customer.ts }
nodes: { counter: 1, customer: [ 1 ] }
faults:
  - { id: kill-counter-00, at: 900ms, kill: { id: counter-00 }, restart: 1ms }
expect:
  - sometimes: an order was placed
limits: { virtualTime: 1m }
