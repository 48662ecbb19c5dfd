# "a lease has one borrower" is broken at 4.473452 s, lease-borrower-07.
# - 3.918257 s lease-borrower-04: took lease 9
# - 4.473452 s lease-borrower-07: took lease 9
# Found in lease with seed 12 and made smaller by `orrery shrink`: from 1 fault and 13 nodes to 1
# fault and 6 nodes.
# There: npx orrery run examples/lease/lease.yaml --seed 12
# Here: npx orrery run scenarios/found/a-lease-has-one-borrower.yaml
# 7 removals tried, none fails the same way: 6 pass, 1 fail in another way.
# Fixed: the keeper of examples/lease took the answer to the save of a return for that of the lending after it.
name: lease-shrunk
about: '"a lease has one borrower" is broken: lease-borrower-04 and lease-borrower-07 hold lease 9.'
seed: 12
roles:
  lease-keeper: ../../examples/lease/lease-keeper.ts
  lease-borrower: ../../examples/lease/lease-borrower.ts
nodes: { lease-borrower: [ 3, 4, 7, 9, 11 ], lease-keeper: 1 }
disk: { save: 60ms }
faults:
  - { id: crash, at: { observe: lease-lent, where: { lease: 9 }, after: 50ms }, kill: { id: lease-keeper-00 }, restart: 1ms }
expect:
  - always: a lease has one borrower
  - sometimes: somebody asked for the lease in vain
