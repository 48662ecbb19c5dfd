name: file-calls
about: Kills fall inside file calls, which take time.
draws: 4
roles: { app: { program: ./programs/writer.mjs } }
nodes: { app: 1 }
chaos: { until: 5s, atOnce: { app: 1 }, strikes: 6, lasting: 100ms..200ms, kinds: [kill] }
limits: { virtualTime: 6s }
expect: [{ sometimes: program-log }]
