# Source: Michael, Ports, Sharma and Szekeres, "Recovering Shared Objects Without Stable Storage", DISC 2017, section 6.
name: vr-forgotten-view-change
about: A replica that recovers without a disk forgets its vote for a new view, and helps the old primary to commit.
roles: { replica: ./vr.ts, client: ./vr.ts }
nodes: { replica: 3, client: 2 }
network: { mtu: 60 KiB } # a view change sends whole logs
vr: { bug: forgotten-view-change }
chaos: { until: 7s, atOnce: { replica: 1 } }
expect:
  - always: replicas execute the same operations
  - eventually: a request is answered after 8 s, unless two replicas lost their memory at once
limits: { virtualTime: 11s }
