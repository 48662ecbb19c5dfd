name: first
edition: 5
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training:
  dataset: sites
  label: outcome
  sites:
    classes: [well, ill]
    columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } }
  hidden: 4
  rounds: 1
  quorum: 100%
  roundTimeout: "off"
  joinTimeout: "off"
expect: [{ eventually: training finished }]
