name: contract-power-off
about: The courier loses its power and returns. Nothing that it handed over is unknown to it.
roles: { courier: ../courier.ts, depot: ../depot.ts }
nodes: { courier: 1, depot: 1 }
network: { profile: lan, keepAlive: 600ms }
parcels: { count: 75 }
faults:
  - { id: dark, at: { observe: parcel-received }, powerOff: { courier: 1 }, restart: 1500ms }
expect:
  - sometimes: a parcel arrived
  - sometimes: a courier returned
limits: { virtualTime: 60s }
