# "an acknowledged deposit outlives a crash" is broken at 0.501020 s, safe-00.
# - 0.501020 s safe-00: the safe opened with 3 deposits
# Found in unsynced-acknowledgement with seed 3 and made smaller by `orrery shrink`: from 4 faults
# and 2 nodes to 2 faults and 2 nodes.
# There: npx orrery run test/canaries/unsynced-acknowledgement/unsynced-acknowledgement.yaml --seed 3
# Here: npx orrery run test/canaries/unsynced-acknowledgement/found.yaml
# 4 removals tried, none fails the same way: 3 pass, 1 fail in another way.
name: unsynced-acknowledgement-shrunk
about: '"an acknowledged deposit outlives a crash" is broken: deposit 4 was acknowledged and is gone.'
seed: 3
roles: { safe: ./safe.ts, depositor: ./depositor.ts }
nodes: { depositor: 1, safe: 1 }
network: { profile: lan }
disk: { save: 60ms }
faults:
  - { id: kill-safe-00, at: 400ms, kill: { id: safe-00 }, restart: 1ms }
  - { id: kill-safe-00-2, at: 500ms, kill: { id: safe-00 }, restart: 1ms }
expect:
  - always: an acknowledged deposit outlives a crash
  - sometimes: the safe restarted
limits: { virtualTime: 1m }
