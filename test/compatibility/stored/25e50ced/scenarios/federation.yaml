name: wards
draws: 3
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training:
  dataset: sites
  label: outcome
  sites: { classes: [well, ill], columns: { age: { mean: 50, deviation: 10 }, sex: [m, f] } }
  model: softmax
  rounds: 2
  localEpochs: 1
  privacy: { mechanism: dp-sgd, epsilon: 1.5, noiseMultiplier: 4, samplingRate: 100% }
  # No round closes without a site, however slow the machine is.
  quorum: 100%
  roundTimeout: "off"
  joinTimeout: "off"
expect: [{ eventually: training finished }]
