name: zab-epoch-before-history-witness
about: A follower that is behind crashes between two saves, and is then elected.
roles: { server: ./zab.ts, client: ./zab.ts }
nodes: { server: 3, client: 2 }
zab: { bug: epoch-before-history }
faults:
  # server-00 falls behind, while server-02 leads and commits with server-01.
  - id: follower-behind
    at: 1500ms
    for: 2s
    link: { from: { id: server-02 }, to: { id: server-00 }, hold: true }
  # server-02 is cut off from server-01 too, which begins epoch 2 with server-00.
  - id: old-leader-unheard
    at: 2200ms
    for: 3s
    link: { from: { id: server-02 }, to: { id: server-01 }, hold: true }
  - id: new-leader-unheard
    at: 2200ms
    for: 3s
    link: { from: { id: server-01 }, to: { id: server-02 }, hold: true }
  # server-00 has saved the epoch, but not the history.
  - id: crash-between-saves
    at: { observe: following, where: { epoch: 2 }, after: 3ms }
    kill: { id: server-00 }
    restart: 100ms
  # Without server-01, the epoch of server-00 beats the longer history of server-02.
  - id: new-leader-dies
    at: { observe: following, where: { epoch: 2 }, after: 110ms }
    kill: { id: server-01 }
    restart: 3s
expect:
  - always: servers deliver the same transactions
  - eventually: a client completes its writes
limits: { virtualTime: 60s }
