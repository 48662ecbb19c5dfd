# Source: S. Bano et al., "Twins: BFT Systems Made Robust", OPODIS 2021; github.com/relab/hotstuff/pull/55.
# Held out
name: fast-hotstuff-commit-across-gap
about: A replica commits a block whose certified child is not of the next view, and a rival branch wins.
roles: { replica: ./fast-hotstuff.ts }
nodes: { replica: 4 }
fast-hotstuff: { bug: commit-across-gap }
chaos: { until: 8s, atOnce: { replica: 1 } }
expect:
  - always: replicas commit the same block at each height
  - eventually: a block is committed after ten seconds
limits: { virtualTime: 18s }
