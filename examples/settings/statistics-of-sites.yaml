# yaml-language-server: $schema=../../scenario.schema.json
name: statistics-of-sites
about: Finds the mean and deviation of each column over three hospitals, from masked sums, before any training.
nodes: { bootstrap: 1, aggregator: 1, worker: 3, client: 1 }
training:
  dataset: sites
  label: outcome
  statistics: columns
  sites:
    folder: data/hospitals
    classes: [well, ill]
    columns: { age: number, pulse: number }
expect:
  - eventually: training finished
