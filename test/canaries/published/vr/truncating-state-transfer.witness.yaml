name: vr-truncating-state-transfer-witness
about: A view change interrupts a state transfer.
roles: { replica: ./vr.ts, client: ./vr.ts }
nodes: { replica: 3, client: 2 }
network: { mtu: 60 KiB } # a view change sends whole logs
vr: { bug: truncating-state-transfer }
faults:
  # replica-02 falls behind, while the other two commit. It then calls for view 1.
  - id: backup-behind
    at: 1s
    for: 700ms
    link: { from: { id: replica-00 }, to: { id: replica-02 }, loss: 100% }
  # The old primary never enters view 1.
  - id: old-primary-not-told
    at: 1s
    for: 2s
    link: { from: { id: replica-01 }, to: { id: replica-00 }, messages: [StartView, Prepare, Commit], loss: 100% }
  # replica-02 learns of view 1 from a heartbeat, cuts its log, and gets no new one.
  - id: no-state
    at: 1s
    for: 2s
    link: { from: { id: replica-01 }, to: { id: replica-02 }, messages: [StartView, NewState], loss: 100% }
  # View 2 begins without replica-01. The log of replica-02 counts as the latest.
  - id: new-primary-dies
    at: { observe: view-started, after: 200ms }
    kill: { id: replica-01 }
    restart: 2s
expect:
  - always: replicas execute the same operations
  - eventually: a request is answered after 8 s, unless two replicas lost their memory at once
limits: { virtualTime: 11s }
