name: gaps
roles: { counter: ./roles.ts }
nodes: { counter: 2 }
network: { profile: lan }
expect:
  - sometimes: heard
limits: { virtualTime: 4s }
