# yaml-language-server: $schema=../scenario.schema.json
name: bootstrap-dies
about: One of three bootstraps dies while everybody looks for everybody. The other two agree on who is there.
nodes: { bootstrap: 3, aggregator: 5, worker: 20, client: 2 }
training: { dataset: digits, model: mlp, rounds: 18 }
membership: { announceEvery: 2s, presenceTimeout: 5s }
network: { profile: wan, loss: 0.5% }
faults:
  - { id: early-death, at: 100ms, powerOff: { bootstrap: 1 } }
  - { id: lost-worker, at: round 4, kill: { worker: 1 } }
expect:
  - always: one model per round
  - sometimes: a round closed without full attendance
  - sometimes: a bootstrap struck off a silent node
  - eventually: bootstraps agree on who is there
  - eventually: training finished
