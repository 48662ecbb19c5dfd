name: zab-ack-before-history-witness
about: A follower crashes right after its acknowledgement, and the leader right after its commit.
roles: { server: ./zab.ts, client: ./zab.ts }
nodes: { server: 3, client: 2 }
zab: { bug: ack-before-history }
faults:
  # The last proposals of server-02 reach no follower in time, and epoch 1 ends.
  - id: proposals-late
    at: 1500ms
    for: 1200ms
    link: { from: { id: server-02 }, to: { id: server-00 }, hold: true }
  # server-01 takes no part in epoch 2, which server-02 leads again.
  - id: third-hears-nothing
    at: 1500ms
    for: 3s
    link: { from: { id: server-02 }, to: { id: server-01 }, hold: true }
  - id: third-unheard
    at: 1500ms
    for: 2s
    link: { from: { id: server-01 }, to: { id: server-00 }, hold: true }
  # server-00 acknowledges the history, and loses it. server-02 commits it.
  - { id: disk-stalls, at: 3s, for: 150ms, disk: { nodes: { id: server-00 }, stall: true } }
  - id: crash-before-save
    at: { observe: following, where: { epoch: 2 }, after: 90ms }
    kill: { id: server-00 }
    restart: 100ms
  # The other two go on without those transactions.
  - id: leader-dies
    at: { observe: following, where: { epoch: 2 }, after: 200ms }
    kill: { id: server-02 }
    restart: 3s
expect:
  - always: servers deliver the same transactions
  - eventually: a client completes its writes
limits: { virtualTime: 60s }
