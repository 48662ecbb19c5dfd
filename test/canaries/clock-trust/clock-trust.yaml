name: clock-trust
about: Two holders share a lease, one after another. One that trusts its wall clock holds it for too long.
roles: { arbiter: ./arbiter.ts, holder: ./holder.ts }
nodes: { arbiter: 1, holder: 2 }
network: { profile: lan }
chaos:
  until: 15s
  kinds: [clock, pause, slow]
  atOnce: { holder: 1 }
  strikes: 2..6
  lasting: 200ms..4s
  strength: { drift: 20000ppm, jump: 10s, slow: 20 }
expect:
  - always: a lease is used by its holder alone
  - sometimes: a lease was used
limits: { virtualTime: 60s }
