name: ping
about: Pings are answered.
roles: { pinger: ./ping.ts, ponger: ./ping.ts }
nodes: { pinger: 2, ponger: 1 }
expect:
  - sometimes: answered
limits: { virtualTime: 2s }
