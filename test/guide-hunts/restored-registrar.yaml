name: restored-registrar
about: >-
  The registrar and the sites come back from backups while sites join and trainings follow each other, as in
  operate/joining.md. A restore may fail a training, but the queue must go on.
nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 4 }
invite: worker
training: { model: bowl, rounds: 3, quorum: 50% }
network: { latency: 40ms }
disk: { save: 30ms }
operate:
  - { at: 3s, node: client-00, name: roster.invite, input: { role: worker } }
  - { at: 5s, node: client-00, name: training.submit, input: { set: [name=second] } }
  - { at: 9s, node: client-00, name: roster.remove, input: { node: worker-01 } }
  - { at: 12s, node: client-00, name: training.submit, input: { set: [name=third] } }
  # A restore undoes a removal that has reached no member, so the coordinator repeats it.
  - { at: 21s, node: client-00, name: roster.remove, input: { node: worker-01 } }
chaos:
  until: 20s
  strikes: 12..40
  lasting: 500ms..10s
  swarm: 20%
  kinds: [restore, kill, partition, disk]
  atOnce: { client: 1, worker: 2 }
  at: [roster-adopted, queue-changed]
limits: { virtualTime: 20m }
expect:
  - always: a training runs once
  - sometimes: queue-delivered
