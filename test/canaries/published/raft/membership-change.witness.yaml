# The times of the faults fit this seed. With `--set raft.bug=none` the run passes.
name: raft-membership-change-witness
about: Faults that show the bug of membership-change.yaml.
seed: 177
roles: { server: ./raft.ts, client: ./clients.ts, operator: ./clients.ts }
nodes: { server: 4, client: 2, operator: 1 }
raft: { bug: membership-change }
faults:
  # server-00 leads and removes server-03, but no follower hears of it.
  - id: first-change-lost
    at: 500ms
    for: 200ms
    link: { from: { id: server-00 }, to: { server: all }, messages: [AppendEntries], loss: 100% }
  - { id: first-crash, at: 700ms, kill: { id: server-00 }, restart: 1800ms }
  # server-01 is elected, removes server-00 before any commit of its term, and commits with server-03 alone.
  - id: second-change-lost
    at: 700ms
    for: 1800ms
    link: { from: { id: server-01 }, to: { id: server-02 }, messages: [AppendEntries], loss: 100% }
  - id: candidate-unheard
    at: 700ms
    for: 1800ms
    link: { from: { id: server-02 }, to: { server: all }, messages: [RequestVote], loss: 100% }
  # server-00 and server-02 are a majority of the first change, and overwrite the second.
  - id: halves-apart
    at: 2500ms
    for: 2500ms
    link: { from: { ids: [server-01, server-03] }, to: { ids: [server-00, server-02] }, loss: 100% }
expect:
  - always: servers apply the same command at each index
  - eventually: a client has all its commands applied
limits: { virtualTime: 1m }
