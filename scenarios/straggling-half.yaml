# yaml-language-server: $schema=../scenario.schema.json
name: straggling-half
about: Half of the workers compute slowly and answer late. Oort finds out which; compare with --set training.selection.by=random.
nodes: { bootstrap: 2, aggregator: 3, worker: 20, client: 1 }
training: { dataset: digits, model: mlp, rounds: 20, selection: { fraction: 25%, by: oort } }
network: { profile: wan }
faults:
  - { id: slow-devices, at: round 1, slow: { nodes: { worker: 10..19 }, factor: 10 } }
  - { id: slow-lines, at: round 1, link: { from: { worker: 10..19 }, to: { aggregator: all }, delay: 800ms } }
expect:
  - always: one model per round
  - sometimes: workers were selected
  - eventually: training finished
  - atEnd: { accuracy: ">= 0.90" }
