# Source: Vanlightly, "Paper: VR Revisited - State Transfer (part 3)", jack-vanlightly.com, 28 December 2022.
name: vr-truncating-state-transfer
about: A replica cuts its log before it has the state of a later view, and the short log wins the next view change.
roles: { replica: ./vr.ts, client: ./vr.ts }
nodes: { replica: 3, client: 2 }
network: { mtu: 60 KiB } # a view change sends whole logs
vr: { bug: truncating-state-transfer }
chaos: { until: 7s, atOnce: { replica: 1 } }
expect:
  - always: replicas execute the same operations
  - eventually: a request is answered after 8 s, unless two replicas lost their memory at once
limits: { virtualTime: 11s }
