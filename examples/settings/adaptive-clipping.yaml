# yaml-language-server: $schema=../../scenario.schema.json
name: adaptive-clipping
about: Trains with DP-FedAvg where the length of the updates is not known beforehand.
nodes: { bootstrap: 1, aggregator: 1, worker: 6, client: 1 }
training:
  dataset: digits
  model: softmax
  rounds: 3
  localSteps: 5
  secureAggregation: { protocol: secagg }
  privacy:
    mechanism: dp-fedavg
    epsilon: 8
    # The norm begins at `clip`, and then moves until this share of the updates stays unclipped.
    clip: 0.1
    adaptiveClip: { quantile: 60% }
expect:
  - eventually: training finished
