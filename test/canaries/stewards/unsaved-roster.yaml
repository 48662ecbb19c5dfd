name: unsaved-roster
about: Two sites join. A registrar that uses a roster before it is saved loses it in a crash.
roles: { registrar: ./unsaved-roster.ts }
nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 2 }
invite: worker
training: { model: bowl, rounds: 4 }
disk: { save: 400ms }
chaos:
  until: 4s
  kinds: [kill, powerOff, pause, partition]
  atOnce: { client: 1, aggregator: 1, worker: 1 }
  at: [roster-adopted, queue-changed]
expect:
  - always: a roster never rolls back
  - eventually: training finished
