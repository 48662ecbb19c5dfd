# Source: R. Saltini, "Correctness Analysis of IBFT", 2019, section 7.1; github.com/celo-org/celo-blockchain/pull/366.
# Held out
name: ibft-split-locks
about: Validators lock different blocks and never unlock, so one that stops halts the chain.
roles: { validator: ./ibft.ts }
nodes: { validator: 4 }
ibft: { bug: split-locks }
chaos: { until: 8s, atOnce: { validator: 1 }, dead: { validator: 1 } }
expect:
  - always: validators commit the same block at each height
  - eventually: a validator commits the last block
limits: { virtualTime: 10m }
