name: clinic
nodes: { bootstrap: 1, aggregator: 1, worker: 1, client: 1 }
training:
  dataset: csv:public.csv
  model: softmax
  rounds: 2
  localEpochs: 1
  roundTimeout: off
  joinTimeout: off
  privacy: { mechanism: dp-sgd, epsilon: 8, noiseMultiplier: 2, samplingRate: 50% }
  consent: { rows: enrolled }
expect:
  - sometimes: round-closed
