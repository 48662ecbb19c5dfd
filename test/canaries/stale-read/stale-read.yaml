name: stale-read
about: A mirror restarts between writes. One that opens with an old picture tells an old version.
roles: { mirror: ./mirror.ts, reader: ./reader.ts }
nodes: { mirror: 1, reader: 1 }
network: { profile: lan }
chaos: { until: 6s, kinds: [kill, powerOff, pause, disk], atOnce: { mirror: 1 }, strikes: 2..6, lasting: 100ms..800ms }
expect:
  - always: a read is as new as the last acknowledged write
  - sometimes: the mirror restarted
limits: { virtualTime: 60s }
