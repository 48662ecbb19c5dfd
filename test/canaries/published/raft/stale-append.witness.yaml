# The times of the faults fit this seed. With `--set raft.bug=none` the run passes.
name: raft-stale-append-witness
about: Faults that show the bug of stale-append.yaml.
seed: 3
roles: { server: ./raft.ts, client: ./clients.ts }
nodes: { server: 3, client: 2 }
raft: { bug: stale-append }
faults:
  # server-00 leads. One of its messages to server-01 is late.
  - id: late-entries
    at: 2s
    for: 100ms
    link: { from: { id: server-00 }, to: { id: server-01 }, messages: [AppendEntries], delay: 300ms }
  # Meanwhile it commits a command with server-01 alone.
  - id: entries-lost
    at: 2s
    for: 300ms
    link: { from: { id: server-00 }, to: { id: server-02 }, messages: [AppendEntries], loss: 100% }
  # It crashes before it can send again what the late message cuts off.
  - { id: crash, at: 2300ms, kill: { id: server-00 }, restart: 2s }
expect:
  - always: servers apply the same command at each index
  - eventually: a client has all its commands applied
limits: { virtualTime: 1m }
