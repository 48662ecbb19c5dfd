name: stamps
about: The office answers before its number is on the disk, and loses power.
draws: 2
roles: { office: ../src/stamps.ts, visitor: ../src/stamps.ts }
nodes: { office: 1, visitor: 2 }
network: { profile: wan }
disk: { save: 60ms }
chaos: { until: 3s, kinds: [powerOff], atOnce: { office: 1 }, strikes: 1..2, lasting: 50ms..200ms }
limits: { virtualTime: 5s }
expect: [{ always: no stamp comes twice }, { sometimes: stamped }]
