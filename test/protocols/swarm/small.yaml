name: small-swarm
about: Four peers on the quadratic model. Tests add their faults.
nodes: { swarm-peer: 4 }
swarm: { model: bowl, dimensions: 16, rounds: 8, localSteps: 4, rate: 0.02, linger: 5s }
network: { profile: wan }
device: { speed: 0.2 MFLOP/s }
faults: []
expect:
  - sometimes: swarm-stepped
  - always: peers finish with one state
  - eventually: the swarm finished
limits: { virtualTime: 20m }
