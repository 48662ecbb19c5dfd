name: contract-short-partition
about: The two are cut off for a moment, too short for anybody to notice. What was said meanwhile arrives.
roles: { courier: ../courier.ts, depot: ../depot.ts }
nodes: { courier: 1, depot: 1 }
network: { profile: lan, keepAlive: 20s }
parcels: { count: 75 }
faults:
  - { id: cut, at: { observe: parcel-received }, for: 300ms, partition: [{ courier: all }, { depot: all }] }
expect:
  - sometimes: a parcel arrived
  - eventually: every parcel arrived
limits: { virtualTime: 60s }
