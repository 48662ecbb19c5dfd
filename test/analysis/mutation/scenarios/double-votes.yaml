# yaml-language-server: $schema=../../../../scenario.schema.json
name: mutation-double-votes
about: Whoever voted is restarted before its vote can be on its disk, and is asked again in the same term.
nodes: { bootstrap: 1, aggregator: 5, worker: 4, client: 1 }
training: { model: bowl, dimensions: 8, rounds: 6, quorum: 50% }
network: { profile: wan }
disk: { save: 100ms }
faults:
  - { id: death, at: round 2, kill: { aggregator: leader } }
  - { id: pause, at: { observe: leader-elected, where: { term: 2 }, after: 1ms }, pause: { aggregator: leader }, for: 4s }
  - { id: crash, at: { observe: leader-elected, where: { term: 2 }, after: 2ms }, kill: { aggregator: follower }, restart: 200ms }
expect:
  - always: one vote a term
  - sometimes: a leader was elected again
limits: { virtualTime: 40s }
