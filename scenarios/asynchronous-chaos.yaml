# yaml-language-server: $schema=../scenario.schema.json
name: asynchronous-chaos
about: >-
  Each seed draws other faults for a parameter server and three workers, of which two may die. No update counts twice,
  and the training ends.
nodes: { parameter-server: 1, async-worker: 3 }
asynchronous: { model: bowl, dimensions: 8, localSteps: 2, buffer: 2, rounds: 12, evaluateEvery: 6, stalenessMax: 2, compression: sign, patience: 5s }
network: { profile: wan }
device: { speed: 30000 FLOP/s }
disk: { save: 30ms }
chaos:
  until: 5s
  atOnce: { parameter-server: 1, async-worker: all }
  dead: { async-worker: 2 }
  kinds: [kill, powerOff, pause, slow, partition, gate, link, disk, tornWrites, clock, compute, lyingSync]
  at: [round-opened, buffer-applied]
limits: { virtualTime: 15m }
expect:
  - always: each update counts at most once
  - always: counted updates are within the bound on staleness
  - sometimes: a stale update counted
  - sometimes: an update was too stale
  - sometimes: the parameter server resumed
  - eventually: the last buffer was applied
