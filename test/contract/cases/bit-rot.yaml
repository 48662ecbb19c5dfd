name: contract-bit-rot
about: The courier returns to a note that it cannot read.
roles: { courier: ../courier.ts, depot: ../depot.ts }
nodes: { courier: 1, depot: 1 }
network: { profile: lan }
parcels: { count: 75 }
faults:
  - { id: rot, at: 10ms, disk: { nodes: { courier: all }, bitRot: 100% } }
  - { id: fall, at: { observe: parcel-received }, kill: { courier: 1 }, restart: 100ms }
expect:
  - sometimes: a parcel arrived
  - sometimes: a note could not be saved
limits: { virtualTime: 60s }
