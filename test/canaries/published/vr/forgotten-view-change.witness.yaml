name: vr-forgotten-view-change-witness
about: Two replicas forget a view change, one after the other, while its messages are under way.
roles: { replica: ./vr.ts, client: ./vr.ts }
nodes: { replica: 3, client: 2 }
network: { mtu: 60 KiB } # a view change sends whole logs
vr: { bug: forgotten-view-change }
faults:
  # replica-01 suspects the primary, which hears nothing of the view change.
  - id: primary-unheard
    at: 1s
    for: 600ms
    link: { from: { id: replica-00 }, to: { id: replica-01 }, messages: [Prepare, Commit], loss: 100% }
  - id: primary-not-told
    at: 1s
    for: 3s
    link: { from: all, to: { id: replica-00 }, messages: [StartViewChange, StartView, Prepare, Commit], loss: 100% }
  # Each message of the view change takes longer than a recovery.
  - id: slow-view-change
    at: 1s
    for: 1200ms
    link: { from: all, to: all, messages: [StartViewChange, DoViewChange], delay: 300ms }
  # replica-01 calls for view 1, and recovers in view 0 before replica-02 hears the call.
  - id: caller-forgets
    at: { observe: view-change-began, after: 5ms }
    kill: { id: replica-01 }
    restart: 100ms
  # replica-02 votes for view 1, and recovers in view 0 before replica-01 gets the vote.
  - id: voter-forgets
    at: { observe: view-change-began, occurrence: 2, after: 5ms }
    kill: { id: replica-02 }
    restart: 100ms
  # replica-01 starts view 1, while the other two go on committing in view 0.
  - id: new-view-unheard
    at: 2s
    for: 1s
    link: { from: { id: replica-01 }, to: { id: replica-02 }, messages: [StartView, Prepare, Commit], loss: 100% }
expect:
  - always: replicas execute the same operations
  - eventually: a request is answered after 8 s, unless two replicas lost their memory at once
limits: { virtualTime: 11s }
