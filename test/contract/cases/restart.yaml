name: contract-restart
about: The courier is killed between two steps and returns. Nothing that it handed over is unknown to it.
roles: { courier: ../courier.ts, depot: ../depot.ts }
nodes: { courier: 1, depot: 1 }
network: { profile: lan }
faults:
  - { id: fall, at: { observe: parcel-received, where: { number: 9 } }, kill: { courier: 1 }, restart: 100ms }
expect:
  - sometimes: a parcel arrived
  - sometimes: a courier returned
limits: { virtualTime: 60s }
