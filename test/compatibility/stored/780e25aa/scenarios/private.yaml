name: wards
edition: 5
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training:
  dataset: sites
  label: outcome
  sites:
    folder: sites
    classes: [well, ill]
    columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } }
  hidden: 4
  saveEvery: 10
  privacy: { mechanism: dp-sgd, epsilon: 3 }
expect: [{ eventually: training finished }]
