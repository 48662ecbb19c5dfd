name: contract-long-partition
about: The two are cut off until their keep-alive gives up. Both hear of it, and meet again.
roles: { courier: ../courier.ts, depot: ../depot.ts }
nodes: { courier: 1, depot: 1 }
network: { profile: lan, keepAlive: 600ms }
parcels: { count: 75 }
faults:
  - { id: cut, at: { observe: parcel-received }, for: 2500ms, partition: [{ courier: all }, { depot: all }] }
expect:
  - sometimes: a parcel arrived
  - sometimes: a connection broke
limits: { virtualTime: 60s }
