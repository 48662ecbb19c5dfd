# The times of the faults fit this seed. With `--set raft.bug=none` the run passes.
name: raft-stale-vote-witness
about: Faults that show the bug of stale-vote.yaml.
seed: 3
roles: { server: ./raft.ts, client: ./clients.ts }
nodes: { server: 3, client: 2 }
raft: { bug: stale-vote }
faults:
  # server-00 is the first candidate. Its votes are late, and it hears nothing of the next leader.
  - id: late-votes
    at: 300ms
    for: 200ms
    link: { from: { server: all }, to: { id: server-00 }, messages: [Vote], delay: 1s }
  - id: leader-unheard
    at: 300ms
    for: 1200ms
    link: { from: { server: all }, to: { id: server-00 }, messages: [RequestVote, AppendEntries], loss: 100% }
  # Its later elections do not disturb that leader, which commits commands. Then an old vote arrives.
  - id: candidate-unheard
    at: 500ms
    for: 1s
    link: { from: { id: server-00 }, to: { server: all }, messages: [RequestVote], loss: 100% }
expect:
  - always: servers apply the same command at each index
  - eventually: a client has all its commands applied
limits: { virtualTime: 1m }
