# yaml-language-server: $schema=../../../scenario.schema.json
name: ring-200
about: 200 tokens go twice round a ring of 200. One datagram in a hundred is lost, and the ring is cut once.
roles: { ring-starter: ../../../examples/ring/ring-starter.ts, ring-member: ../../../examples/ring/ring-member.ts }
nodes: { ring-starter: 1, ring-member: 199 }
ring: { tokens: 200, laps: 2, repeatAfter: 200ms }
network: { latency: { exponential: { mean: 20ms, min: 1ms } }, loss: 1% }
faults:
  - { id: cut, at: 10s, partition: [{ ring-member: 0..99 }, rest], for: 2s }
expect:
  - always: a token takes each hop once
  - sometimes: a token was repeated
  - eventually: every token came home
