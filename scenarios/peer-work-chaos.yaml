# yaml-language-server: $schema=../scenario.schema.json
name: peer-work-chaos
about: >-
  Each seed draws other faults, including disks that lose acknowledged writes, for a peer that coordinates a training.
  Two of the three other peers have authorised it. The training finishes.
nodes: { peer: 4 }
peerWork: { rounds: 8, authorizing: 2, samples: 40, control: true }
network: { profile: wan }
chaos:
  until: 5s
  strikes: 6..20
  atOnce: { peer: all }
  kinds: [kill, powerOff, pause, slow, partition, gate, link, disk, tornWrites, clock, compute, lyingSync]
  at: [peer-round-closed]
limits: { virtualTime: 45s }
expect:
  - always: a peer works only for those that its owner authorised
  - sometimes: an unauthorised request was refused
  - sometimes: a coordinator resumed its training
  - sometimes: a request timed out
  - eventually: the peers finish their training
