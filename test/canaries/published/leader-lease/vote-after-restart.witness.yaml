# The faults fit this seed. With `--set leader-lease.bug=none` the run passes.
name: leader-lease-vote-after-restart-witness
about: Faults that show the bug of vote-after-restart.yaml.
seed: 1
roles: { server: ./leader-lease.ts, client: ./leader-lease.ts }
nodes: { server: 3, client: 1 }
leader-lease: { bug: vote-after-restart }
faults:
  # server-00 becomes the first leader.
  - id: rivals-unheard
    at: 0s
    for: 2500ms
    link: { from: { server: 1..2 }, to: all, messages: [RequestPreVote], loss: 100% }
  # It loses touch with server-01, and renews its lease through server-02 alone.
  - { id: leader-unheard, at: 3s, for: 3s, partition: [{ id: server-00 }, { id: server-01 }] }
  # server-02 restarts while the request of server-01 is under way.
  - id: slow-request
    at: 3s
    for: 3s
    link: { from: { id: server-01 }, to: { id: server-02 }, messages: [RequestPreVote], delay: 120ms }
  - { id: follower-restarts, at: { observe: pre-vote-began, since: 3s }, kill: { id: server-02 }, restart: 100ms }
  # No heartbeat reminds it of the leader, so it elects server-01 before the lease ends.
  - id: heartbeats-lost
    at: { observe: pre-vote-began, since: 3s }
    for: 1s
    link: { from: { id: server-00 }, to: { id: server-02 }, loss: 100% }
expect:
  - always: no leader serves a read after its successor has
  - eventually: a read is answered after 9 s
limits: { virtualTime: 1m }
