name: swarm-of-sites
about: A swarm has the defaults for sites.
draws: 5
nodes: { swarm-peer: 2 }
swarm:
  dataset: sites
  label: outcome
  sites:
    folder: hospitals
    classes: [well, ill]
    columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } }
  model: softmax
  rounds: 2
expect: [{ eventually: every site has the model }]
