name: mixnet-live
about: A message crosses three live mixes and is answered.
roles: { stopwatch: ./stopwatch.ts }
nodes: { mix-directory: 1, mix: 3, mix-client: 2, stopwatch: 1 }
mixnet: { format: kem, sendEvery: 500ms, patience: 5s }
mix-client: { messages: 2 }
faults:
  - { id: done, at: { observe: mix-message-answered }, kill: { stopwatch: 1 }, restart: 100ms }
limits: { virtualTime: 400s }
expect:
  - sometimes: mix-message-answered
