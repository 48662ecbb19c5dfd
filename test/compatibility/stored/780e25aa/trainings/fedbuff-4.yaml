name: wards
edition: 4
nodes: { parameter-server: 1, async-worker: 2 }
asynchronous:
  dataset: sites
  label: outcome
  sites:
    classes: [well, ill]
    columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } }
  hidden: 4
expect: [{ eventually: the last buffer was applied }]
