name: inversion-against-defences
about: >-
  How much of a worker's images a curious aggregator reconstructs from the first layer of an mlp, under each defence, and the accuracy
  that is left after fifteen rounds. Eight workers train in a round. The baseline is the similarity that public images reach without
  any leak, and the control is that of the same reconstructions with images that no worker has.
scenario: ../scenarios/calm.yaml
set:
  nodes: { bootstrap: 1, aggregator: 1, client: 1 }
  training: { model: mlp, rounds: 15, localEpochs: 1, rate: 0.2, momentum: 0, selection: { workers: 8 } }
  wrap.aggregator: { count: 1, as: curious }
  expect: [{ sometimes: update-sent }, { eventually: client-finished }]
axes:
  defence:
    title: defence
    values: # A clipped gradient is shorter, so DP-SGD takes a higher rate.
      - { label: none, set: { training.rate: 0.2 } }
      - { label: sums of 2, set: { training.secureAggregation: { groups: 4 } } }
      - { label: sum of 8, set: { training.secureAggregation: { groups: 1 } } }
      - label: clipping only
        set: { training.rate: 2, training.privacy: { mechanism: dp-sgd, epsilon: 8, samplingRate: 100%, mock: true } }
      - { label: DP-SGD ε 8, set: { training.rate: 1, training.privacy: { mechanism: dp-sgd, epsilon: 8, samplingRate: 100% } } }
      - { label: DP-SGD ε 1, set: { training.rate: 0.2, training.privacy: { mechanism: dp-sgd, epsilon: 1, samplingRate: 100% } } }
      - { label: DP-FedAvg ε 8, set: { training.privacy: { mechanism: dp-fedavg, epsilon: 8, clip: 0.1 } } }
  rows:
    title: rows a worker
    values: # The workers share 8,000 rows.
      - { label: 8, set: { nodes.worker: 1000 } }
      - { label: 32, set: { nodes.worker: 250 } }
seeds: 1..5
alsoSeeded: [training.seed]
measures:
  - { measure: adversary-score, with: { of: leakage-measured, field: recovered }, as: recovered }
  - { measure: adversary-score, with: { of: leakage-measured, field: similarity }, as: similarity }
  - { measure: adversary-score, with: { of: leakage-measured, field: baseline }, as: baseline }
  - { measure: adversary-score, with: { of: leakage-measured, field: control }, as: control }
  - { measure: adversary-score, with: { of: leakage-measured, field: auc }, as: auc }
  - { measure: adversary-score, with: { of: round-evaluated, field: accuracy }, as: accuracy }
charts:
  - { chart: study-heat, title: Share of images recovered from workers with 8 and with 32 rows, x: defence, y: rows, colour: recovered }
  - { chart: study-bars, title: Correlation with the best reconstruction (baseline 0.6), x: defence, y: similarity, colour: rows }
  - { chart: study-bars, title: Accuracy of the model, x: defence, y: accuracy, colour: rows }
small:
  set: { training.rounds: 1, training.hidden: 16 }
  axes: { defence: [none, DP-FedAvg ε 8], rows: [32] }
  seeds: 1
