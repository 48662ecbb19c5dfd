# yaml-language-server: $schema=../scenario.schema.json
name: flood-of-identities
about: Four strangers call under fresh keys, finish or stall their handshakes, and fill every cap. A contact that restarts still gets in.
nodes: { peer: 7 }
sessions:
  outsiders: 4
  strangers: accept
  probeEvery: 250ms
  limits: { connections: 6, handshakes: 12, timeout: 3s }
network: { profile: wan }
wrap:
  peer:
    - { ids: [peer-03, peer-04, peer-05], as: identity-flood }
    - { ids: [peer-06], as: slow-handshakes }
faults:
  - { id: crash, at: 1s, kill: { id: peer-01 }, restart: 1s }
limits: { virtualTime: 10s }
expect:
  - always: a peer stays within its caps
  - always: no honest peer is banned
  - always: agreement
  - sometimes: a stranger was evicted
  - sometimes: a handshake timed out
  - sometimes: an address was banned
  - eventually: all honest peers reach each other
