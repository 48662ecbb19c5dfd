name: wards
edition: 5
nodes: { swarm-peer: 2 }
swarm:
  dataset: sites
  label: outcome
  sites:
    classes: [well, ill]
    columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } }
  hidden: 4
  minGroup: 2
  slack: 2m
  linger: 3s
expect: [{ eventually: every site has the model }]
