name: career
about: A node joins, is upgraded, restarts, leaves and comes back in its first version. Each step awaits the one before.
roles: { member: ./member.ts }
nodes: { member: 2 }
faults:
  - { id: too-early, at: { observe: started }, restart: { id: member-01 }, drawn: true }
  - { id: joins, at: { observe: started, after: 20ms }, join: { id: member-01 } }
  - { id: up, at: { observe: started, occurrence: 2 }, upgrade: { nodes: { id: member-01 }, to: ./member-v2.ts } }
  - { id: dies, at: { observe: started, occurrence: 3 }, kill: { id: member-01 }, restart: 1ms }
  - { id: leaves, at: { observe: greeted }, leave: { id: member-01 } }
  - { id: back, at: { observe: parted }, upgrade: { nodes: { id: member-01 }, to: ./member.ts } }
  - { id: returns, at: { observe: parted }, join: { id: member-01 } }
  - { id: all-leave, at: { observe: started, occurrence: 5 }, leave: all }
expect:
  - sometimes: parted
