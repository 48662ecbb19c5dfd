# "a lobby holds no more than there are guests" is broken at 1.703021 s, lobby-00.
# - 1.703021 s lobby-00: 2 entries
# Found in resource-leak with seed 1 and made smaller by `orrery shrink`: from 8 faults and 4 nodes
# to 1 fault and 2 nodes.
# There: npx orrery run test/canaries/resource-leak/resource-leak.yaml --seed 1
# Here: npx orrery run test/canaries/resource-leak/found.yaml
# 3 removals tried, none fails the same way: 2 pass, 1 fail in another way.
name: resource-leak-shrunk
about: '"a lobby holds no more than there are guests" is broken: the lobby holds 2 entries for 1 guests.'
seed: 1
roles: { lobby: ./lobby.ts, guest: ./guest.ts }
nodes: { guest: [ 1 ], lobby: 1 }
network: { profile: lan }
faults:
  - { id: kill-guest-01, at: 1300ms, kill: { id: guest-01 }, restart: 1ms }
expect:
  - always: a lobby holds no more than there are guests
  - sometimes: a guest came
limits: { virtualTime: 1m }
