name: rounds
draws: 5
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training:
  dataset: sites
  label: outcome
  sites:
    folder: sites
    classes: [well, ill]
    columns: { age: { mean: 50, deviation: 10 } }
  model: softmax
  rounds: 2
  privacy: { mechanism: dp-sgd, epsilon: 1.5, noiseMultiplier: 4, samplingRate: 100% }
expect: [{ eventually: every site has the model }]
