# yaml-language-server: $schema=../scenario.schema.json
name: chain-drill
about: >-
  A validator is killed while it writes a vote, and restored from a backup of one second before. Another validator is down just then.
  The restored one signs nothing until that one is back and it is past its former votes. No block or payment is lost.
nodes: { validator: 4, light-client: 2 }
chain: { statusEvery: 500ms }
lightClients: { transfers: { payers: 2, count: 5 } }
network: { profile: wan }
faults:
  - { id: restore, at: 500ms, for: 1500ms, restore: { nodes: { id: validator-01 }, down: 200ms, recoversWithin: 6s } }
  - { id: writes-hang, at: 1500ms, for: 600ms, disk: { nodes: { id: validator-01 }, stall: true } }
  - { id: outage, at: 2s, kill: { id: validator-02 }, restart: 1s }
limits: { virtualTime: 9s }
expect:
  - always: no acknowledged block is lost
  - always: a restored validator recovers in time
  - sometimes: signing-resumed
  - eventually: every transfer is confirmed
