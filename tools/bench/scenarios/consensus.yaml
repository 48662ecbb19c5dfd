# yaml-language-server: $schema=../../../scenario.schema.json
name: consensus
about: Validators on links of one latency make blocks as fast as they can.
nodes: { validator: 4 }
simplex: { emptyBlockAfter: 0ms }
network: { latency: 20ms }
limits: { virtualTime: 8s }
expect:
  - sometimes: block-finalized
