# yaml-language-server: $schema=../../scenario.schema.json
name: soak-swarm
about: Three peers train by DiLoCo and share their checkpoints. A delay on their links sets the pace.
nodes: { swarm-peer: 3 }
swarm:
  { model: bowl, dimensions: 2000, rounds: 1000000, localSteps: 2, slack: 15s, groupWait: 20s, requestTimeout: 10s, heartbeatEvery: 10s,
    stateTimeout: 40s }
shared-checkpoints: { every: 4, retryAfter: 8s, shareTimeout: 20s }
faults:
  - { id: pace, at: 0s, link: { from: { swarm-peer: all }, to: { swarm-peer: all }, delay: 1500ms } }
expect:
  - sometimes: swarm-stepped
