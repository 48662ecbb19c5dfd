# yaml-language-server: $schema=../../scenario.schema.json
# The run ended as stalled: round 2 never closed, although the updates of five workers were in.
# Three workers begin, and worker-01 dies in round 2. Until it is suspected the round stays open, the other members have
# offered their parts, and worker-03 to worker-05 are admitted. Now six take part, of whom three are a quorum; two are in the
# parts. The newcomers train and their updates are taken, but a member that had offered a complete part made no other.
# Fixed: a part is made again when an update is in that it does not hold. With a time-out of rounds it had cost only that
# time: the leader then asks for what there is.
# Found when the property of scenarios/found/admitted-while-round-open.yaml was looked into, and written out: a stall is
# a coarse shape of failure, and `orrery shrink` came to another one, a single worker that dies.
name: newcomers-uncounted
about: Workers that are admitted while a round is open count in it, where it cannot close without them.
seed: 1
nodes: { bootstrap: 1, aggregator: 5, worker: 6, client: 1 }
training: { model: bowl, dimensions: 8, rounds: 3, quorum: 50%, joinTimeout: 2s, roundTimeout: off }
network: { profile: wan }
faults:
  - { id: late, at: 20ms, kill: { worker: 3..5 }, restart: 6500ms }
  - { id: dies, at: round 2, kill: { id: worker-01 } }
expect:
  - sometimes: a worker was suspected
  - eventually: training finished
limits: { virtualTime: 60s }
