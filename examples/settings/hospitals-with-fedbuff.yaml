# yaml-language-server: $schema=../../scenario.schema.json
name: hospitals-with-fedbuff
about: Three hospitals train without rounds. Each has only its own table, and one is far slower than the others.
nodes: { parameter-server: 1, async-worker: 3 }
asynchronous:
  dataset: sites
  label: outcome
  sites:
    folder: data/hospitals
    format: csv
    classes: [well, ill]
    columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } }
    # The model may learn that the hospitals differ.
    asFeature: true
    # A site that claims more rows than this gains no more weight.
    samplesMax: 5000
  # Each hospital learns whether the joint model is better than one of its own rows alone.
  trainAlone: always
  siteMetrics: local
  model: softmax
  rounds: 6
  buffer: 2
  concurrency: 3
  # A site counts by its rows however often it reports, and a stale update counts less.
  weighting: across-buffers
  stalenessExponent: 1
  # A hospital may be off for a while before the training goes on without it.
  awaitSites: 30m
network: { latency: { exponential: { min: 10ms, mean: 40ms } } }
faults:
  - { id: old-machine, at: 0s, slow: { nodes: { id: async-worker-02 }, factor: 20 } }
expect:
  - eventually: every site has the model
