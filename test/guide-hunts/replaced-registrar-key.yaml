name: replaced-registrar-key
about: >-
  The registrar's key is replaced twice while sites join, leave and train, as in operate/runbook.md. Any node may be
  down or cut off meanwhile, and the sites may come back from backups that have an earlier key.
nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 4 }
invite: worker
training: { model: bowl, rounds: 3, quorum: 50% }
network: { latency: 40ms }
disk: { save: 30ms }
operate:
  - { at: 1s, node: client-00, name: roster.prepareKeys }
  - { at: 3s, node: client-00, name: training.submit, input: { set: [name=second] } }
  - { at: 4s, node: client-00, name: roster.replaceKey }
  - { at: 7s, node: client-00, name: roster.invite, input: { role: worker } }
  - { at: 9s, node: client-00, name: roster.remove, input: { node: worker-01 } }
  - { at: 12s, node: client-00, name: roster.replaceKey }
  - { at: 14s, node: client-00, name: training.submit, input: { set: [name=third] } }
chaos:
  until: 20s
  strikes: 12..40
  lasting: 500ms..10s
  kinds: [kill, powerOff, partition, restore]
  atOnce: { client: 1, bootstrap: 1, worker: 2 }
  at: [roster-adopted, queue-changed]
limits: { virtualTime: 20m }
expect:
  - always: a replaced key of the registrar is refused
  - sometimes: queue-delivered
