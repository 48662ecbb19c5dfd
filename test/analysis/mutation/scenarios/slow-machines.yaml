# yaml-language-server: $schema=../../../../scenario.schema.json
name: mutation-slow-machines
about: Tasks take long on slow machines, so that several of a member are under way at one time; one worker never answers.
nodes: { bootstrap: 2, aggregator: 3, worker: 5, client: 1 }
wrap: { worker: { count: 1, as: silence } }
training: { model: bowl, dimensions: 200, rounds: 6, quorum: 50%, roundTimeout: 2s }
client: { stopAfterRound: 4 }
network: { profile: wan }
device: { speed: 0.4 MFLOP/s, spread: 2 }
faults:
  - { id: death, at: { observe: training-stopped, after: 0s }, kill: { aggregator: leader } }
expect:
  - always: one model per round
  - sometimes: a round was overdue
  - sometimes: training was stopped
limits: { virtualTime: 200s }
