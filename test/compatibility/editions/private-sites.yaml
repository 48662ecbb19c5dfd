name: private-sites
about: A private training at sites takes steps that follow its noise, and gets a pooled score.
edition: 6
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training:
  dataset: sites
  label: outcome
  sites:
    folder: hospitals
    classes: [well, ill]
    columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } }
  model: softmax
  rounds: 2
  privacy: { mechanism: dp-sgd, epsilon: 3 }
expect: [{ eventually: every site has the model }]
