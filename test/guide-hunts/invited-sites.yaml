name: invited-sites
about: >-
  Sites join and are removed while trainings are submitted and stopped, as in guides/membership.md.
nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 4 }
invite: worker
training: { model: bowl, rounds: 4, quorum: 50% }
network: { latency: 40ms }
disk: { save: 30ms }
operate:
  - { at: 3s, node: client-00, name: roster.invite, input: { role: worker }, expect: answered }
  - { node: worker-03, name: roster.join, expect: answered }
  - { at: 6s, node: client-00, name: training.submit, input: { set: [name=second, training.rounds=20] } }
  - { node: client-00, name: training.submit, input: { set: [name=third] } }
  - { at: 11s, node: client-00, name: roster.remove, input: { node: worker-01 }, expect: answered }
  - { node: client-00, name: training.stop, input: { number: 2 } }
chaos:
  until: 30s
  strikes: 8..32
  lasting: 100ms..20s
  kinds: [kill, powerOff, pause, partition, link, disk]
  atOnce: { bootstrap: all, aggregator: all, client: all, worker: all }
  at: [roster-adopted, queue-changed, queue-playing, client-finished]
limits: { virtualTime: 20m }
expect:
  - always: a removed site gets nothing new
  - eventually: training finished
  - eventually: every site has the model
