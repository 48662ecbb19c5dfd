# yaml-language-server: $schema=../scenario.schema.json
name: churn
about: Workers come and go all the time, by crash, power cut and pause, and some for good.
nodes: { bootstrap: 3, aggregator: 5, worker: 20, client: 2 }
training: { dataset: digits, model: mlp, rounds: 16, quorum: 50%, roundTimeout: 3s }
network: { profile: wan, loss: 0.5% }
faults:
  - { id: gone, at: round 2 + 30ms, kill: { worker: 0..1 } }
  - { id: first, at: round 3 + 30ms, kill: { worker: 2..5 }, restart: 2s }
  - { id: second, at: round 5 + 30ms, powerOff: { worker: 6..9 }, restart: 3s }
  - { id: frozen, at: round 7, pause: { worker: 10..12 }, for: 4s }
  - { id: third, at: round 9 + 30ms, kill: { worker: 13..17 }, restart: 5s }
expect:
  - always: one model per round
  - sometimes: a round closed without full attendance
  - sometimes: a worker was suspected
  - sometimes: a worker returned
  - sometimes: a worker resumed from disk
  - eventually: training finished
