name: ping
about: Pings are answered.
draws: 2
roles: { pinger: ./ping.ts, ponger: ./ping.ts }
nodes: { pinger: 2, ponger: 1 }
expect:
  - sometimes: answered
limits: { virtualTime: 2s }
