name: unbounded-retry
about: A desk is away for a moment. Callers that double their questions bury it.
roles: { desk: ./desk.ts, caller: ./caller.ts }
nodes: { desk: 1, caller: 3 }
network: { profile: lan }
chaos: { until: 8s, kinds: [pause, slow, gate, partition], atOnce: { desk: 1, caller: 1 }, strikes: 2..6 }
expect:
  - always: a question is asked forty times at most
  - sometimes: a question was repeated
limits: { virtualTime: 60s }
