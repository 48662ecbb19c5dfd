name: assumed-approval
about: A training begins while a site is down. After its restart, the site takes part although its owner has not answered.
roles: { worker-follower: ./assumed-approval.ts }
nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 2 }
invite: worker
training: { model: bowl, rounds: 3, quorum: 50% }
operate:
  - { at: 2s, node: worker-01, name: training.approve, input: { number: 1 } }
  - { node: client-00, name: training.submit }
  - { at: 50s, node: worker-01, name: training.decline, input: { number: 2 } }
chaos:
  until: 40s
  lasting: 1s..25s
  kinds: [kill, partition]
  atOnce: { worker: 1 }
  at: [queue-owner-awaited]
expect:
  - always: no site trains without approval
  - eventually: training finished
