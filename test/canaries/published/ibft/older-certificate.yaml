# Source: github.com/0xPolygon/go-ibft/pull/52, 2022, with pull/51 and pull/63.
# Held out
name: ibft-older-certificate
about: After two round changes a proposer repeats a prepared block that is not the latest one.
roles: { validator: ./ibft.ts }
nodes: { validator: 4 }
ibft: { bug: older-certificate }
chaos: { until: 8s, atOnce: { validator: 1 } }
expect:
  - always: validators commit the same block at each height
  - eventually: a validator commits the last block
limits: { virtualTime: 10m }
