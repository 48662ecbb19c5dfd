name: begun-again
about: A follower that takes a running training for new tells its aggregator to trust an empty disk.
roles: { aggregator-follower: ./begun-again.ts }
nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 2 }
invite: worker
training: { model: bowl, rounds: 4 }
disk: { save: 50ms }
chaos:
  until: 8s
  kinds: [kill, pause, partition, disk]
  atOnce: { client: 1, aggregator: 1, worker: 1 }
  at: [roster-adopted, queue-changed]
expect:
  - always: a training runs once
  - eventually: training finished
