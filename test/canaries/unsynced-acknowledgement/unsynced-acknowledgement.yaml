name: unsynced-acknowledgement
about: A safe crashes while a record is on its way to the disk. One that said it had it loses what it promised.
roles: { safe: ./safe.ts, depositor: ./depositor.ts }
nodes: { safe: 1, depositor: 1 }
network: { profile: lan }
disk: { save: 60ms }
chaos: { until: 6s, kinds: [kill, powerOff, pause], atOnce: { safe: 1 }, strikes: 3..8, lasting: 100ms..600ms }
expect:
  - always: an acknowledged deposit outlives a crash
  - sometimes: the safe restarted
limits: { virtualTime: 60s }
