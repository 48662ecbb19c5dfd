# The times of the faults fit this seed. With `--set tendermint.bug=none` the run passes.
name: tendermint-forgotten-lock-witness
about: Faults that show the bug of forgotten-lock.yaml.
seed: 1
roles: { validator: ./tendermint.ts }
nodes: { validator: 4 }
tendermint: { bug: forgotten-lock }
faults:
  # All but validator-03 lock the first block.
  - id: proposal-lost
    at: 0s
    for: 1s
    link: { from: { id: validator-00 }, to: { id: validator-03 }, messages: [Proposal], loss: 100% }
  # Only validator-00 commits it, and tells no one.
  - id: precommits-lost
    at: 0s
    for: 1500ms
    link: { from: all, to: { ids: [validator-01, validator-02, validator-03] }, messages: [Precommit, Gossip], loss: 100% }
  - id: blocks-lost
    at: 0s
    for: 3500ms
    link: { from: { id: validator-00 }, to: all, messages: [Blocks], loss: 100% }
  # The other two restart in turn, and then commit a new block with validator-03.
  - { id: first-crash, at: 900ms, kill: { id: validator-01 }, restart: 100ms }
  - { id: second-crash, at: 1200ms, kill: { id: validator-02 }, restart: 100ms }
expect:
  - always: validators commit the same block at each height
  - eventually: a validator commits the last block
limits: { virtualTime: 1m }
