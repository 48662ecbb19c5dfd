name: unsaved-key
about: The registrar's key is replaced. A follower that does not save the new key trusts the old one after a crash.
roles: { worker-follower: ./unsaved-key.ts }
nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 2 }
invite: worker
training: { model: bowl, rounds: 4 }
operate:
  - { at: 1s, node: client-00, name: roster.prepareKeys }
  - { at: 2s, node: client-00, name: roster.replaceKey }
  - { at: 8s, node: client-00, name: training.submit, input: { set: [name=second] } }
chaos:
  until: 8s
  kinds: [kill, partition]
  atOnce: { client: 1, worker: 1 }
  at: [roster-adopted]
expect:
  - always: a replaced key of the registrar is refused
  - sometimes: queue-delivered
