# yaml-language-server: $schema=../../scenario.schema.json
name: untidy-table
about: Learns the length of a stay from a spreadsheet export with decimal commas, codes, gaps and a column of consents.
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
dataFolder: data
training:
  dataset: csv:stays.csv
  # Later stays are the test data, in place of a random fifth.
  testData: later-stays.csv
  label: days
  predict: numbers
  # Features and labels are both brought to mean 0 and deviation 1.
  features: standardised
  targets: standardised
  decimal: comma
  # Ward 3 is not three times ward 1, and the diagnosis 250.10 is not 250.1.
  categories: [ward]
  verbatim: [diagnosis]
  missing: fill
  # All rows of one patient stay at one worker, and rows without a consent are left out.
  person: patient
  consentColumns: { agreed: { yes: [ja], no: [nein] } }
  model: mlp
  hidden: 8
  # With few rows, the model needs enough steps, and protection against learning noise.
  localStepsMin: 10
  l2Penalty: 1
  adaptivePenalty: 0.5
  gradientNormMax: 5
  rounds: 10
  earlyStopping: { metric: loss, patience: 2, minDelta: 0.01 }
expect:
  - eventually: training finished
