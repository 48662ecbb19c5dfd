name: wards
draws: 5
nodes: { swarm-peer: 2 }
invite: swarm-peer
swarm:
  dataset: sites
  label: outcome
  sites: { classes: [well, ill], columns: { age: { mean: 50, deviation: 10 } } }
  model: softmax
  rounds: 2
  localSteps: 1
  rate: 0.05
  privacy: { mechanism: dp-sgd, epsilon: 1.5, noiseMultiplier: 4, samplingRate: 100% }
  siteMetrics: local
  # No round closes without a site, however slow the machine is.
  minGroup: 2
  slack: 2m
  linger: 3s
expect: [{ eventually: every site has the model }]
