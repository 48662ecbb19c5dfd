# Source: github.com/tendermint/tendermint/issues/44, 2015; for the fork, github.com/amygdala-labs/horcrux/issues/308.
# Held out
name: tendermint-forgotten-lock
about: Validators that restart after a precommit forget their locks, and vote for another block.
roles: { validator: ./tendermint.ts }
nodes: { validator: 4 }
tendermint: { bug: forgotten-lock }
chaos: { until: 8s, atOnce: { validator: 1 } }
expect:
  - always: validators commit the same block at each height
  - eventually: a validator commits the last block
limits: { virtualTime: 1m }
