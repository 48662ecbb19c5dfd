name: invited-committee
about: >-
  An aggregator is replaced by invitation, and the committee runs one training after another, as in operate/joining.md.
nodes: { bootstrap: 1, aggregator: 4, client: 1, worker: 2 }
invite: worker
training: { model: bowl, rounds: 4 }
network: { latency: 40ms }
disk: { save: 30ms }
operate:
  - { at: 2s, node: client-00, name: training.submit, input: { set: [name=second] } }
  - { at: 4s, node: client-00, name: roster.invite, input: { role: aggregator }, expect: answered }
  - { at: 10s, node: client-00, name: roster.remove, input: { node: aggregator-00 } }
  - { at: 14s, node: client-00, name: training.submit, input: { set: [name=third] } }
chaos:
  until: 40s
  strikes: 8..32
  lasting: 200ms..25s
  kinds: [kill, powerOff, partition, disk]
  atOnce: { aggregator: all, client: 1 }
  at: [roster-adopted, queue-changed, queue-playing, client-finished]
limits: { virtualTime: 20m }
expect:
  - always: a training runs once
  - eventually: training finished
