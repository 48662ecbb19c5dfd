name: lossy-ring
about: Four tokens go three times round a ring of twelve. One datagram in ten is lost, and each token comes home.
roles: { ring-starter: ./ring-starter.ts, ring-member: ./ring-member.ts }
nodes: { ring-starter: 1, ring-member: 11 }
ring: { tokens: 4, laps: 3, repeatAfter: 300ms }
network: { profile: wan, loss: 10%, duplicate: 1%, reorder: 2% }
faults:
  - { id: crack, at: 2s, partition: [{ ring-member: 0..4 }, rest], for: 1500ms }
expect:
  - always: a token takes each hop once
  - sometimes: a token was repeated
  - eventually: every token came home
