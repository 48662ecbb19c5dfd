# yaml-language-server: $schema=../scenario.schema.json
name: peers-come-and-go
about: Ten slow peers train by DiLoCo for over two hours. Each hour three leave, and three newcomers take the state from the shares.
nodes: { swarm-peer: 16 }
swarm:
  method: diloco
  dataset: digits
  model: softmax
  rounds: 18
  localSteps: 20
  batch: 16
  rate: 0.005
  divideBySpeed: true
  slack: 30s
  heartbeatEvery: 2m
  stateTimeout: 2m
  linger: 1m
  evaluateEvery: 3
shared-checkpoints: { retryAfter: 10s, shareTimeout: 30s }
# With this model a round then takes about ten minutes. A cheaper model needs slower devices, or it ends before the newcomers come.
device: { speed: 0.028 MFLOP/s, spread: 0.15 }
# A newcomer is stopped before it has done anything, and so starts with an empty disk.
faults:
  - { id: joins-1, at: 16ms, kill: { swarm-peer: 10..10 }, restart: 20m }
  - { id: joins-2, at: 16ms, kill: { swarm-peer: 11..11 }, restart: 40m }
  - { id: joins-3, at: 16ms, kill: { swarm-peer: 12..12 }, restart: 60m }
  - { id: joins-4, at: 16ms, kill: { swarm-peer: 13..13 }, restart: 80m }
  - { id: joins-5, at: 16ms, kill: { swarm-peer: 14..14 }, restart: 100m }
  - { id: joins-6, at: 16ms, kill: { swarm-peer: 15..15 }, restart: 120m }
  - { id: leaves-1, at: 19m, kill: { swarm-peer: 4..4 } }
  - { id: leaves-2, at: 39m, powerOff: { swarm-peer: 0..0 } }
  - { id: leaves-3, at: 59m, kill: { swarm-peer: 7..7 } }
  - { id: leaves-4, at: 79m, powerOff: { swarm-peer: 11..11 } }
  - { id: leaves-5, at: 99m, kill: { swarm-peer: 1..1 } }
  - { id: leaves-6, at: 119m, powerOff: { swarm-peer: 5..5 } }
expect:
  - sometimes: a peer took the state from the shares
  - always: peers finish with one state
  - eventually: the swarm finished
  - atEnd: { accuracy: ">= 0.85" }
limits: { virtualTime: 6h, stalledAfter: 30m }
