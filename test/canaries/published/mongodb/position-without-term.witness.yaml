# The faults fit this seed. With `--set mongodb.bug=none` the run passes.
name: mongodb-position-without-term-witness
about: Faults that show the bug of position-without-term.yaml.
seed: 1
roles: { member: ./mongodb.ts, client: ./mongodb.ts }
nodes: { member: 3, client: 2 }
network: { mtu: 60 KiB } # a rollback fetches the whole oplog
mongodb: { bug: position-without-term }
faults:
  # member-00 becomes the first primary.
  - id: rivals-unheard
    at: 0s
    for: 2s
    link: { from: { member: 1..2 }, to: all, messages: [RequestVote], loss: 100% }
  # Its next writes reach no secondary.
  - id: entries-lost
    at: 2500ms
    for: 2s
    link: { from: { id: member-00 }, to: { member: 1..2 }, messages: [Entries], loss: 100% }
  # member-01 suspects it and wins the vote of member-02. The old primary hears nothing of that.
  - id: primary-unheard
    at: 3s
    for: 2500ms
    link: { from: { id: member-00 }, to: { id: member-01 }, loss: 100% }
  - id: primary-not-told
    at: 3s
    for: 2500ms
    link: { from: { member: 1..2 }, to: { id: member-00 }, messages: [Heartbeat, RequestVote], loss: 100% }
  # member-02 pulls from the old primary first, which commits. Then it pulls from the new one.
  - id: new-entries-lost
    at: 3s
    for: 2500ms
    link: { from: { id: member-01 }, to: { id: member-02 }, messages: [Entries], loss: 100% }
expect:
  - always: no committed entry is replaced
  - eventually: a write is acknowledged after 9 s
limits: { virtualTime: 1m }
