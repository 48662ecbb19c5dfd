# yaml-language-server: $schema=../../../scenario.schema.json
name: large-chain
about: A hundred validators finalize a hundred blocks, and a thousand light clients verify them.
nodes: { validator: 100, light-client: 1000 }
ledger: { signatures: bls }
simplex: { emptyBlockAfter: 0ms }
network: { latency: 40ms }
limits: { virtualTime: 10500ms }
expect:
  - sometimes: head-verified
