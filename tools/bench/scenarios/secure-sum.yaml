# yaml-language-server: $schema=../../../scenario.schema.json
name: secure-sum
about: Forty workers train a surrogate of 100,000 numbers for one round. The benchmark sets the protocol of the secure sum.
nodes: { bootstrap: 1, aggregator: 3, worker: 40, client: 1 }
training: { model: bowl, dimensions: 100000, rounds: 1, quorum: 100%, roundTimeout: 60s }
# Workers that share a process with the leader keep it from sending heartbeats while they mask.
committee: { electionTimeout: 4s }
expect:
  - sometimes: round-closed
  - eventually: training finished
