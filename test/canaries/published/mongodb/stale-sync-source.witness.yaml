# The faults fit this seed. With `--set mongodb.bug=none` the run passes.
name: mongodb-stale-sync-source-witness
about: Faults that show the bug of stale-sync-source.yaml.
seed: 1
roles: { member: ./mongodb.ts, client: ./mongodb.ts }
nodes: { member: 3, client: 2 }
network: { mtu: 60 KiB } # a rollback fetches the whole oplog
mongodb: { bug: stale-sync-source }
faults:
  # member-00 becomes the first primary.
  - id: rivals-unheard
    at: 0s
    for: 2s
    link: { from: { member: 1..2 }, to: all, messages: [RequestVote], loss: 100% }
  # It is cut off from the secondaries, but gets all writes, so its timestamps run ahead.
  - id: primary-unheard
    at: 3s
    for: 3s
    link: { from: { id: member-00 }, to: { member: 1..2 }, loss: 100% }
  - id: primary-not-told
    at: 3s
    for: 3s
    link: { from: { member: 1..2 }, to: { id: member-00 }, loss: 100% }
  - id: writes-lost
    at: 3s
    for: 3s
    link: { from: { client: all }, to: { member: 1..2 }, loss: 100% }
  # member-01 is elected, commits its first entry with member-02, and crashes.
  # member-02 then rolls that entry back to follow member-00, and one of the two is elected.
  - { id: new-primary-dies, at: 6s, kill: { id: member-01 }, restart: 3s }
expect:
  - always: no committed entry is replaced
  - eventually: a write is acknowledged after 9 s
limits: { virtualTime: 1m }
