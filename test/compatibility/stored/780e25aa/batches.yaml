name: batches
about: Which size of a batch learns best under attack.
scenario: scenarios/attacked.yaml
axes:
  batch: { path: training.batch, values: [8, 16] }
seeds: 1..2
measures: [accuracy]
