# yaml-language-server: $schema=../scenario.schema.json
name: first-job
about: >-
  A requester posts a table of made-up fruit, and repeats its post. The provider that trains it dies. A stranger joins,
  finishes the job and spends its pay, and the requester gets the model.
nodes: { validator: 1, requester: 1, provider: 2, auditor: 2 }
simplex: { steadyBlocks: true, emptyBlockAfter: 500ms }
ledger:
  open: true
  market: { segments: 2, samples: 2, beaconMembers: 2, leaseBlocks: 8, sweepBlocks: 8 }
market: { jobs: 0, workerStake: 10000 }
requesters:
  tables: { fruit: { dataset: 'csv:data/fruit.csv', label: kind } }
network: { profile: lan }
operate:
  - { at: 1s, name: market.post, input: { name: fruit, table: fruit, layers: [8], steps: 60, queue: true } }
  - { node: requester-00, name: wallet.transfer, input: { to: provider-01, amount: 25000 } }
  # The chaos may have swallowed those two calls, so they are repeated after it.
  - at: 13s
    name: market.post
    input: { name: fruit, table: fruit, layers: [8], steps: 60, queue: true }
    expect: answered
  - { node: requester-00, name: wallet.transfer, input: { to: provider-01, amount: 25000 } }
  - { at: { observe: job-concluded, after: 3s }, name: market.model, input: { job: fruit }, expect: answered }
  - { node: provider-01, name: wallet.transfer, input: { to: auditor-00, amount: 60 }, expect: answered }
faults:
  - { id: death, at: { observe: training-begun }, kill: { id: provider-00 } }
  - { id: stranger, at: { observe: training-begun }, join: { id: provider-01 }, roster: true }
chaos:
  until: 12s
  strikes: 2..8
  lasting: 50ms..2s
  atOnce: { validator: 1, requester: all, provider: all, auditor: all }
  kinds: [kill, powerOff, pause, partition, link, tornWrites]
  at: [post-accepted, order-signed, training-begun, job-closed]
limits: { virtualTime: 80s, afterCalls: 500ms }
expect:
  - always: no requester funds the same work twice
  - sometimes: a job passed to another lease
  - eventually: a requester has the model of a settled job
  - atEnd: { jobAccuracy: '>= 0.9' }
