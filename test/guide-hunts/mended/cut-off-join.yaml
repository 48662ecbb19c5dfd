name: replaced-registrar-key
about: The registrar's key is replaced after it has signed a site in, and before that site has its answer.
seed: 75564653
nodes: { aggregator: 1, bootstrap: 1, client: 1, worker: 4 }
training: { model: bowl, rounds: 3, quorum: 50% }
operate:
  - { id: call-1, at: 1s, node: client-00, name: roster.prepareKeys, timeout: 5m }
  - { id: call-2, at: 3s, node: client-00, name: training.submit, input: { set: [ name=second ], scenario: '{"name":"replaced-registrar-key","training":{"model":"bowl","rounds":3,"quorum":"50%"},"network":{"latency":"40ms"}}' }, timeout: 5m }
  - { id: call-3, at: 4s, node: client-00, name: roster.replaceKey, timeout: 5m }
  - { id: call-4, at: 7s, node: client-00, name: roster.invite, input: { role: worker }, timeout: 5m }
  - { id: call-5, at: 9s, node: client-00, name: roster.remove, input: { node: worker-01 }, timeout: 5m }
  - { id: call-6, at: 12s, node: client-00, name: roster.replaceKey, timeout: 5m }
  - { id: call-7, at: 14s, node: client-00, name: training.submit, input: { set: [ name=third ], scenario: '{"name":"replaced-registrar-key","training":{"model":"bowl","rounds":3,"quorum":"50%"},"network":{"latency":"40ms"}}' }, timeout: 5m }
network: { latency: 40ms }
disk: { save: 30ms }
faults:
  - { id: chaos-kill-01, at: { observe: roster-adopted, after: 17660us, before: 15734912us }, drawn: true, kill: { id: client-00 }, restart: 4247428us }
  - { id: chaos-kill-02, at: { observe: queue-changed, after: 253245us, occurrence: 3, since: 10978541us, before: 17781136us }, drawn: true, kill: { id: client-00 }, restart: 1965619us }
  - { id: chaos-restore-03, at: 998883us, for: 2014585us, drawn: true, restore: { nodes: { id: client-00 } } }
  - { id: chaos-kill-04, at: 9136858us, drawn: true, kill: { id: worker-01 }, restart: 4742871us }
  - { id: chaos-kill-08, at: { observe: roster-adopted, after: 10806us, occurrence: 2, since: 5125894us, before: 17882538us }, drawn: true, kill: { id: bootstrap-00 }, restart: 2106656us }
  - { id: chaos-partition-10, at: { observe: queue-changed, after: 30200us, since: 11916160us, before: 17594853us }, for: 2374947us, drawn: true, partition: [ { aggregator: all, bootstrap: all, worker: all }, { id: client-00 } ] }
  - { id: chaos-kill-12, at: { observe: queue-changed, after: 314296us, before: 17873095us }, drawn: true, kill: { id: bootstrap-00 }, restart: 1812609us }
  - { id: chaos-kill-14, at: { observe: roster-adopted, after: 281824us, occurrence: 3, since: 5434217us, before: 11270633us }, drawn: true, kill: { id: client-00 }, restart: 8447543us }
  - { id: chaos-restore-17, at: 11941978us, for: 568285us, drawn: true, restore: { nodes: { id: worker-00 } } }
  - { id: chaos-partition-18, at: { observe: queue-changed, after: 246093us, occurrence: 2, before: 14440785us }, for: 5313122us, drawn: true, partition: [ { aggregator: all, client: all, worker: all }, { id: bootstrap-00 } ] }
  - { id: chaos-partition-19, at: { observe: queue-changed, after: 482577us, occurrence: 9, before: 12795108us }, for: 6722315us, drawn: true, partition: [ { client: all, worker: all }, { id: bootstrap-00 } ] }
  - { id: chaos-restore-20, at: 13796483us, for: 6203517us, drawn: true, restore: { nodes: { id: client-00 } } }
  - { id: chaos-restore-21, at: 17877538us, for: 1422783us, drawn: true, restore: { nodes: { id: worker-03 } } }
  - { id: chaos-kill-23, at: 12390072us, drawn: true, kill: { id: worker-00 }, restart: 5651623us }
invite:
  - worker
expect:
  - always: a replaced key of the registrar is refused
  - sometimes: queue-delivered
limits: { virtualTime: 20m }
