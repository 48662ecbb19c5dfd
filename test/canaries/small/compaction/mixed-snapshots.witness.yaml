# A search found these faults. With `--set compaction.bug=none` the run passes.
name: compaction-mixed-snapshots-witness
about: Faults that show the bug of mixed-snapshots.yaml.
seed: 706071403
roles: { primary: ./compaction.ts, follower: ./compaction.ts }
nodes: { primary: 1, follower: 2 }
compaction: { bug: mixed-snapshots }
workload: { clients: 2, every: 400ms, until: 8s }
faults:
  - { id: link-11, at: 1990638us, for: 962739us, drawn: true, link: { from: { id: follower-01 }, to: { id: primary-00 }, messages: [ Fetch ], break: 100% } }
  - { id: partition-14, at: 2951276us, for: 155790us, drawn: true, partition: [ { id: follower-01 }, { ids: [ follower-00, primary-00 ] } ] }
  - { id: kill-15, at: 3141148us, drawn: true, kill: { id: follower-01 }, restart: 537600us }
  - { id: powerOff-22, at: 3810084us, drawn: true, powerOff: { id: follower-01 }, restart: 1ms }
  - { id: link-25, at: 4311103us, for: 7463us, drawn: true, link: { from: { id: follower-01 }, to: { id: primary-00 }, messages: [ Fetch ], break: 100% } }
reseed:
  - { at: 0us, salt: 201239193 }
expect:
  - always: the copies agree after 12 s
limits: { virtualTime: 14s }
