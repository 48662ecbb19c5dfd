# The times of the faults fit this seed. With `--set fast-hotstuff.bug=none` the run passes.
name: fast-hotstuff-commit-across-gap-witness
about: Faults that show the bug of commit-across-gap.yaml.
seed: 1
roles: { replica: ./fast-hotstuff.ts }
nodes: { replica: 4 }
fast-hotstuff: { bug: commit-across-gap }
faults:
  # Only replica-02 learns the certificates of blocks 1 and 5, and only replica-00 that of block 3.
  - id: proposals-lost
    at: 0s
    for: 3s
    link: { from: { ids: [replica-00, replica-02] }, to: all, messages: [Proposal], loss: 100% }
  # Block 3 is a rival of block 1, and block 7 extends it: replica-00 commits block 3.
  - id: first-branch-hidden
    at: 0s
    for: 3s
    link: { from: { id: replica-02 }, to: { id: replica-03 }, messages: [NewView], loss: 100% }
  # Block 5 extends block 1, which replica-02 commits.
  - id: second-branch-hidden
    at: 0s
    for: 3s
    link: { from: { id: replica-00 }, to: { id: replica-01 }, messages: [NewView], loss: 100% }
expect:
  - always: replicas commit the same block at each height
  - eventually: a block is committed after ten seconds
limits: { virtualTime: 18s }
