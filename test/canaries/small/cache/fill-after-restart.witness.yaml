# A search found these faults. With `--set cache.bug=none` the run passes.
name: cache-fill-after-restart-witness
about: Faults that show the bug of fill-after-restart.yaml.
seed: 772605639
roles: { store: ./cache.ts, front: ./cache.ts }
nodes: { store: 1, front: 2 }
cache: { bug: fill-after-restart }
workload: { clients: 3, every: 150ms, timeout: 500ms, mix: { write: 1, read: 4 } }
faults:
  - { id: kill-1, at: 17492us, drawn: true, kill: { id: front-00 }, restart: 382557us }
  - { id: powerOff-7, at: 1282426us, drawn: true, powerOff: { id: front-00 }, restart: 1ms }
  - { id: kill-8, at: 1286116us, drawn: true, kill: { id: front-00 }, restart: 1ms }
  - { id: kill-9, at: 1358984us, drawn: true, kill: { id: front-00 }, restart: 115905us }
  - { id: kill-10, at: 1495484us, drawn: true, kill: { id: front-01 }, restart: 89527us }
  - { id: link-11, at: 1614958us, for: 657847us, drawn: true, link: { from: { id: store-00 }, to: { id: front-01 }, messages: [ Fill ], delay: 321964us } }
  - { id: link-12, at: 1691142us, for: 67298us, drawn: true, link: { from: { id: front-00 }, to: { id: store-00 }, messages: [ Write ], delay: 581663us } }
  - { id: kill-13, at: 1696714us, drawn: true, kill: { id: front-00 }, restart: 287505us }
  - { id: kill-18, at: 2271786us, drawn: true, kill: { id: front-01 }, restart: 1ms }
  - { id: partition-52, at: 2354333us, for: 627397us, drawn: true, partition: [ { id: front-01 }, { id: store-00 } ] }
reseed:
  - { at: 0us, salt: 1496496120 }
  - { at: 2272805us, salt: 682330673 }
expect:
  - always: linearizable
limits: { virtualTime: 11s }
