name: contract-pause
about: The depot stands still for a moment. Frames wait for it.
roles: { courier: ../courier.ts, depot: ../depot.ts }
nodes: { courier: 1, depot: 1 }
network: { profile: lan }
parcels: { count: 75 }
faults:
  - { id: nap, at: { observe: parcel-received }, pause: { depot: 1 }, for: 400ms }
expect:
  - sometimes: a parcel arrived
  - eventually: every parcel arrived
limits: { virtualTime: 60s }
