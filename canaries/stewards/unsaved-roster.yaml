name: unsaved-roster
about: Two sites join. A registrar that uses a roster before it is saved loses it in a crash.
draws: 4
roles: { registrar: ./unsaved-roster.ts }
nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 2 }
invite: worker
training: { model: quadratic, rounds: 4 }
disk: { save: 50ms }
chaos:
  until: 8s
  kinds: [kill, pause, partition, disk]
  atOnce: { client: 1, aggregator: 1, worker: 1 }
  at: [roster-adopted, queue-changed]
expect:
  - always: a roster never rolls back
  - eventually: training finished
