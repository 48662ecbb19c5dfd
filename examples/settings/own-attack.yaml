# yaml-language-server: $schema=../../scenario.schema.json
name: own-attack
about: An attack of your own against a rule of your own. Both get their options from here, so a study can vary them.
nodes: { bootstrap: 1, aggregator: 1, worker: 7, client: 1 }
training:
  dataset: digits
  model: softmax
  rounds: 3
  localSteps: 10
  aggregate: ../own-rule/zeno.ts
  aggregateOptions: { rho: 0.001 }
  byzantine: 2
  rootSamples: 100
# The attackers also claim ten times the rows that they have.
wrap: { worker: { count: 2, as: ./reverse-the-mean.ts, options: { factor: 3 }, rowsFactor: 10 } }
expect:
  - atEnd: { accuracy: ">= 0.7" }
