# "acceptors accept one value a round" is broken at 1.143191 s, acceptor-00.
# - 1.143191 s acceptor-00: acceptor-00 accepted 0
# Found in equivocation with seed 1 and made smaller by `orrery shrink`: from 2 faults and 4 nodes
# to 0 faults and 3 nodes.
# There: npx orrery run test/canaries/equivocation/equivocation.yaml --seed 1
# Here: npx orrery run test/canaries/equivocation/found.yaml
# 4 removals tried, none fails the same way: 4 pass.
name: equivocation-shrunk
about: '"acceptors accept one value a round" is broken: round 1 has the values 1 and 0.'
seed: 1
roles: { acceptor: ./acceptor.ts, proposer: ./proposer.ts }
nodes: { acceptor: [ 0, 2 ], proposer: 1 }
wrap: { proposer: { as: twins, ids: [ proposer-00 ], sides: [ [ acceptor-00 ], [ acceptor-02 ] ] } }
expect:
  - always: acceptors accept one value a round
  - sometimes: a value was accepted
limits: { virtualTime: 1m }
