# yaml-language-server: $schema=../../scenario.schema.json
name: attacked-training
about: Two of nine workers attack. The study rules-against-attacks.yaml varies the rule and the attack.
nodes: { bootstrap: 1, aggregator: 1, worker: 9, client: 1 }
training:
  dataset: digits
  model: softmax
  rounds: 3
  localSteps: 10
  aggregate: median
  byzantine: 2
  # Each worker smooths its updates over the rounds, which leaves attackers less noise to hide in.
  workerMomentum: 0.5
wrap: { worker: { ids: [worker-07, worker-08], as: alie } }
expect:
  - eventually: training finished
