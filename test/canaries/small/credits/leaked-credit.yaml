name: credits-leaked-credit
about: Each crash in the middle of a job costs a credit, until no job is dispatched any more.
roles: { dispatcher: ./credits.ts, runner: ./credits.ts }
nodes: { dispatcher: 1, runner: 2 }
credits: { bug: leaked-credit }
chaos: { until: 8s, atOnce: { runner: 1 } }
expect:
  - eventually: all jobs are done
limits: { virtualTime: 30s }
