name: torn-work-switch
about: A worker restarts with a torn record of its last start, and its coordinator without the data set.
seed: 1293358592
salt: 53
nodes: { peer: 2 }
peerWork: { rounds: 5, authorizing: 1, samples: 40 }
disk: { save: 100ms }
faults:
  - { id: chaos-tornWrites, at: 0us, for: 7s, drawn: true, disk: { nodes: { id: peer-01 }, tornWrites: true } }
  - { id: disk-5, at: 1s, for: 1s, drawn: true, disk: { nodes: { id: peer-00 }, full: true } }
  - { id: partition-13, at: 2s, for: 2s, drawn: true, partition: [ { id: peer-00 }, { id: peer-01 } ] }
  - { id: kill-22, at: 6200ms, drawn: true, kill: { id: peer-01 }, restart: 1ms }
  - { id: powerOff-23, at: 6200ms, drawn: true, kill: { id: peer-00 }, restart: 1ms }
finally: { heal: 6220ms, settle: 190s }
expect:
  - eventually: the peers finish their training
limits: { virtualTime: 3620s, afterCalls: 0us, events: 200000000 }
