# A search found these faults. With `--set hand-off.bug=none` the run passes.
name: hand-off-deleted-epoch-witness
about: Faults that show the bug of deleted-epoch.yaml.
seed: 706071403
roles: { server: ./hand-off.ts }
nodes: { server: 3 }
hand-off: { bug: deleted-epoch }
faults:
  - { id: kill-1, at: 2us, drawn: true, kill: { id: server-00 }, restart: 122036us }
  - { id: kill-4, at: 1097469us, drawn: true, kill: { id: server-00 }, restart: 1ms }
  - { id: kill-5, at: 1250491us, drawn: true, kill: { id: server-00 }, restart: 7123us }
  - { id: kill-6, at: 1409636us, drawn: true, kill: { id: server-00 }, restart: 48650us }
  - { id: kill-7, at: 1610308us, drawn: true, kill: { id: server-00 }, restart: 106998us }
  - { id: kill-8, at: 1883088us, drawn: true, kill: { id: server-00 }, restart: 1ms }
  - { id: powerOff-9, at: 2036110us, drawn: true, powerOff: { id: server-01 }, restart: 53672us }
  - { id: link-12, at: 2242317us, for: 354779us, drawn: true, link: { from: { id: server-01 }, to: { id: server-00 }, hold: true } }
  - { id: kill-13, at: 2483850us, drawn: true, kill: { id: server-00 }, restart: 600280us }
  - { id: disk-14, at: 3084131us, for: 112137us, drawn: true, disk: { nodes: { id: server-01 }, stall: true } }
  - { id: disk-16, at: 3234152us, for: 546549us, drawn: true, disk: { nodes: { id: server-00 }, stall: true } }
  - { id: kill-20, at: 3787048us, drawn: true, kill: { id: server-01 }, restart: 449108us }
reseed:
  - { at: 0us, salt: 1641510868 }
expect:
  - always: no former owner serves the shard
  - sometimes: served
limits: { virtualTime: 12s }
