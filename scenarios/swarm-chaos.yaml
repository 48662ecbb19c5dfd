# yaml-language-server: $schema=../scenario.schema.json
name: swarm-chaos
about: >-
  Each seed draws other faults for four peers that average by butterfly all-reduce. All may be down at once. The
  surviving peers finish with the same state.
nodes: { swarm-peer: 4 }
swarm: { model: bowl, dimensions: 8, rounds: 6, localSteps: 4, rate: 0.02, linger: 25s }
network: { profile: wan, loss: 0.5% }
device: { speed: 0.2 MFLOP/s }
disk: { save: 200ms }
chaos:
  until: 12s
  strikes: 6..20
  swarm: 25%
  lasting: 100ms..8s
  kinds: [kill, powerOff, pause, slow, partition, gate, link, disk, tornWrites, clock, compute]
  atOnce: { swarm-peer: all }
  dead: { swarm-peer: 1 }
  at: [round-opened, group-joined, all-reduce-ended, swarm-stepped]
limits: { virtualTime: 15m }
expect:
  - always: peers finish with one state
  - sometimes: a peer took the state from the shares
  - sometimes: a peer took the state from a peer
  - sometimes: a peer rested after a failed task
  - eventually: the swarm finished
