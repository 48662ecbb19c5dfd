# The times of the faults fit this seed. With `--set ibft.bug=none` the run passes.
name: ibft-older-certificate-witness
about: Faults that show the bug of older-certificate.yaml.
seed: 1
roles: { validator: ./ibft.ts }
nodes: { validator: 4 }
ibft: { bug: older-certificate }
faults:
  # Only validator-02 prepares the block of round 0.
  - id: prepares-lost
    at: 0s
    for: 1s
    link: { from: all, to: { ids: [validator-00, validator-01, validator-03] }, messages: [Prepare], loss: 100% }
  # The others prepare another block in round 1.
  - id: certificate-lost
    at: 900ms
    for: 1s
    link: { from: { id: validator-02 }, to: { id: validator-01 }, messages: [RoundChange], loss: 100% }
  - id: proposal-lost
    at: 900ms
    for: 1s
    link: { from: { id: validator-01 }, to: { id: validator-02 }, messages: [PrePrepare], loss: 100% }
  # Only validator-00 commits it, and tells no one. In round 2, validator-02 repeats the block of round 0.
  - id: commits-lost
    at: 1s
    for: 900ms
    link: { from: all, to: { ids: [validator-01, validator-02, validator-03] }, messages: [Commit], loss: 100% }
  - id: blocks-lost
    at: 1s
    for: 3s
    link: { from: { id: validator-00 }, to: all, messages: [Blocks], loss: 100% }
expect:
  - always: validators commit the same block at each height
  - eventually: a validator commits the last block
limits: { virtualTime: 10m }
