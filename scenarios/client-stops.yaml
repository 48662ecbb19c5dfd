# yaml-language-server: $schema=../scenario.schema.json
name: client-stops
about: A client has seen enough after three rounds. The committee decides to stop, although its leader dies meanwhile.
nodes: { bootstrap: 3, aggregator: 5, worker: 20, client: 2 }
training: { dataset: digits, model: mlp, rounds: 50 }
client: { stopAfterRound: 3 }
network: { profile: wan, loss: 0.5% }
faults:
  - { id: untimely, at: round 4 + 20ms, kill: { aggregator: leader }, restart: 3s }
expect:
  - always: one model per round
  - sometimes: training was stopped
  - sometimes: a leader was elected again
