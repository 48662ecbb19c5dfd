name: membership-against-defences
about: >-
  How well a curious aggregator tells a worker's rows from rows that no worker has, under each defence, and the accuracy that is left
  after ten rounds. Sixteen of fifty workers train in a round, each on 160 rows. Guessing gives an AUC of 0.5 and finds 1 % of the rows.
scenario: ../scenarios/calm.yaml
set:
  nodes: { bootstrap: 1, aggregator: 1, worker: 50, client: 1 }
  training: { model: softmax, rounds: 10, localEpochs: 1, rate: 0.1, momentum: 0, selection: { workers: 16 } }
  wrap.aggregator: { count: 1, as: curious }
  expect: [{ sometimes: update-sent }, { eventually: client-finished }]
axes:
  defence:
    title: defence
    values: # A clipped gradient is shorter, so DP-SGD takes a higher rate.
      - { label: none, set: { training.rate: 0.1 } }
      - { label: sums of 2, set: { training.secureAggregation: { groups: 8 } } }
      - { label: sum of 16, set: { training.secureAggregation: { groups: 1 } } }
      - label: clipping only
        set: { training.rate: 2, training.privacy: { mechanism: dp-sgd, epsilon: 8, samplingRate: 20%, mock: true } }
      - { label: DP-SGD ε 8, set: { training.rate: 1, training.privacy: { mechanism: dp-sgd, epsilon: 8, samplingRate: 20% } } }
      - { label: DP-SGD ε 1, set: { training.rate: 0.2, training.privacy: { mechanism: dp-sgd, epsilon: 1, samplingRate: 20% } } }
      - { label: DP-FedAvg ε 8, set: { training.privacy: { mechanism: dp-fedavg, epsilon: 8, clip: 0.2 } } }
seeds: 1..5
alsoSeeded: [training.seed]
measures:
  - { measure: adversary-score, with: { of: leakage-measured, field: auc }, as: auc }
  - { measure: adversary-score, with: { of: leakage-measured, field: tpr }, as: tpr }
  - { measure: adversary-score, with: { of: round-evaluated, field: accuracy }, as: accuracy }
charts:
  - { chart: study-bars, title: AUC of membership inference (guessing gives 0.5), x: defence, y: auc }
  - { chart: study-bars, title: Share of rows found at 1 % false positives, x: defence, y: tpr }
  - { chart: study-bars, title: Accuracy of the model, x: defence, y: accuracy }
small:
  set: { training.rounds: 1 }
  axes: { defence: [sum of 16, DP-SGD ε 1] }
  seeds: 1
