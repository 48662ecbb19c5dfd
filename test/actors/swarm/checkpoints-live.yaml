name: checkpoints-live
about: All peers of a live swarm are killed, one loses its disk, and the training goes on from the shares.
nodes: { swarm-peer: 4 }
swarm: { model: bowl, dimensions: 8, rounds: 12, groupWait: 60s }
faults:
  - { id: lost-disk, at: 0s, disk: { nodes: { swarm-peer: 1 }, bitRot: 100% } }
  - { id: all-die, at: { observe: checkpoint-complete, where: { step: 2 } }, kill: all, restart: 100ms }
limits: { virtualTime: 400s }
expect:
  - sometimes: a peer took the state from shares
