# "a read is as new as the last acknowledged write" is broken at 2.103522 s, reader-00.
# - 2.103522 s reader-00: read 5
# Found in stale-read with seed 2 and made smaller by `orrery shrink`: from 4 faults and 2 nodes to
# 1 fault and 2 nodes.
# There: npx orrery run test/canaries/stale-read/stale-read.yaml --seed 2
# Here: npx orrery run test/canaries/stale-read/found.yaml
# 3 removals tried, none fails the same way: 2 pass, 1 fail in another way.
name: stale-read-shrunk
about: '"a read is as new as the last acknowledged write" is broken: version 5 was read after version 6 was acknowledged.'
seed: 2
roles: { mirror: ./mirror.ts, reader: ./reader.ts }
nodes: { mirror: 1, reader: 1 }
network: { profile: lan }
faults:
  - { id: kill-mirror-00, at: 2s, kill: { id: mirror-00 }, restart: 1ms }
expect:
  - always: a read is as new as the last acknowledged write
  - sometimes: the mirror restarted
limits: { virtualTime: 1m }
