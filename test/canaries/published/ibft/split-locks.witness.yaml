# The times of the faults fit this seed. With `--set ibft.bug=none` the run passes.
name: ibft-split-locks-witness
about: Faults that show the bug of split-locks.yaml.
seed: 1
roles: { validator: ./ibft.ts }
nodes: { validator: 4 }
ibft: { bug: split-locks }
faults:
  # Only validator-00 locks the block of round 0.
  - id: first-prepares-lost
    at: 0s
    for: 1s
    link: { from: all, to: { ids: [validator-01, validator-02, validator-03] }, messages: [Prepare], loss: 100% }
  # Only validator-01 locks the block of round 1.
  - id: second-prepares-lost
    at: 1s
    for: 1s
    link: { from: all, to: { ids: [validator-00, validator-02, validator-03] }, messages: [Prepare], loss: 100% }
  # Without validator-03, neither block can get three votes.
  - { id: death, at: 1900ms, kill: { id: validator-03 } }
expect:
  - always: validators commit the same block at each height
  - eventually: a validator commits the last block
limits: { virtualTime: 10m }
