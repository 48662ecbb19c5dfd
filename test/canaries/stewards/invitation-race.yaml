name: invitation-race
about: Two sites try one invitation. A registrar that checks it only on arrival admits both.
roles: { registrar: ./invitation-race.ts }
nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 3 }
invite: worker
training: { model: bowl, rounds: 4 }
disk: { save: 50ms }
operate:
  - { at: 1s, node: client-00, name: roster.invite, input: { role: worker } }
  - { at: 3s, node: worker-01, name: roster.join }
  - { at: 3300ms, node: worker-02, name: roster.join, input: { invitation: worker-01 } }
  # The training would wait for worker-01 if its rival had won.
  - { at: 40s, node: client-00, name: roster.remove, input: { node: worker-01 } }
chaos:
  until: 8s
  kinds: [kill, pause, partition, disk]
  atOnce: { client: 1, aggregator: 1, worker: 1 }
  at: [roster-adopted, queue-changed]
expect:
  - always: an invitation admits one key
  - eventually: training finished
