# yaml-language-server: $schema=../scenario.schema.json
name: peers-train
about: A peer trains with the three that have authorised it. One of them dies, and the coordinator restarts. The training still finishes.
nodes: { peer: 5 }
peerWork: { rounds: 20, authorizing: 3, samples: 200 }
network: { profile: lan }
faults:
  - { id: worker-dies, at: 2500ms, kill: { id: peer-02 } }
  - { id: coordinator-restarts, at: 3500ms, kill: { id: peer-00 }, restart: 1s }
limits: { virtualTime: 20s }
expect:
  - always: a peer works only for those that its owner authorised
  - always: a coordinator closes no round twice
  - sometimes: an unauthorised request was refused
  - sometimes: a coordinator closed a round without a worker
  - sometimes: a coordinator resumed its training
  - eventually: the peers finish their training
  - atEnd: { peerAccuracy: ">= 0.70" }
