# The times of the faults fit this seed. With `--set raft.bug=none` the run passes.
name: raft-figure-8-witness
about: Faults that show the bug of figure-8.yaml.
seed: 28
roles: { server: ./raft.ts, client: ./clients.ts }
nodes: { server: 3, client: 2 }
raft: { bug: figure-8 }
faults:
  # server-00 leads, appends commands that reach no follower, and crashes.
  - id: first-entries-lost
    at: 1500ms
    for: 400ms
    link: { from: { id: server-00 }, to: { server: all }, messages: [AppendEntries], loss: 100% }
  - { id: first-crash, at: 1900ms, kill: { id: server-00 }, restart: 800ms }
  # server-01 is elected, appends other commands at the same indices, and fares the same.
  - id: second-entries-lost
    at: 1500ms
    for: 1200ms
    link: { from: { id: server-01 }, to: { server: all }, messages: [AppendEntries], loss: 100% }
  - { id: second-crash, at: 2700ms, kill: { id: server-01 }, restart: 1800ms }
  # server-00 is elected again and commits its old entries. No command arrives in its new term.
  - id: requests-lost
    at: 2700ms
    for: 1800ms
    link: { from: { client: all }, to: { server: all }, loss: 100% }
  # After its crash server-01 wins, because its last entry has the higher term.
  - { id: third-crash, at: 4500ms, kill: { id: server-00 }, restart: 2s }
expect:
  - always: servers apply the same command at each index
  - eventually: a client has all its commands applied
limits: { virtualTime: 1m }
