name: approved-training
about: The policy of one site asks for its owner's approval, and a second training is submitted.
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
invite: swarm-peer
operate: [{ at: 1s, node: swarm-peer-00, name: training.submit, input: { set: [name=second] } }]
expect: [{ eventually: every site has the model }]
