# yaml-language-server: $schema=../../scenario.schema.json
name: python-trainer
about: A trainer in Python with a setting of its own, which stops when its own metric no longer improves. It needs NumPy.
nodes: { bootstrap: 1, aggregator: 1, worker: 3, client: 1 }
# The command runs in this folder.
programFolder: .
training:
  dataset: sites
  label: outcome
  sites:
    folder: data/hospitals
    classes: [well, ill]
    columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } }
  trainer: python3 softmax.py
  # The trainer reads this as job.config.
  trainerConfig: { smoothing: 0.1 }
  trainerProcesses: 2
  # The run keeps a checksum of each answer in place of its weights, which saves disk space with a large model.
  trainerAnswers: checksums
  rounds: 4
  earlyStopping: { metric: metrics.confidence, better: higher, patience: 1 }
expect:
  - eventually: training finished
