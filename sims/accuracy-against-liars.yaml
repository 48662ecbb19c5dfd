name: accuracy-against-liars
about: >-
  How accurate the model becomes under each rule of aggregation, by how many of forty workers send their update
  turned round and four times as long. Each rule but the mean is told how many liars there are.
scenario: ../scenarios/byzantine-gradients.yaml
set:
  nodes.client: 1
  training: { model: softmax, rounds: 8, localEpochs: 1, clippingRadius: 1 }
  wrap.worker: { count: 0, as: sign-flip, factor: 4 }
  # The adversaries differ from those of the scenario, which expects an accuracy of its own.
  expect: [{ always: one model per round }, { sometimes: { attendance: ">= 28" } }, { eventually: training finished }]
axes:
  rule:
    title: rule
    path: training.aggregate
    values: [mean, median, trimmed-mean, krum, multi-krum, geometric-median, centered-clipping]
  liars:
    title: liars among 40 workers
    values:
      - { label: 0, set: { wrap.worker.count: 0, training.byzantine: 0 } }
      - { label: 4, set: { wrap.worker.count: 4, training.byzantine: 4 } }
      - { label: 8, set: { wrap.worker.count: 8, training.byzantine: 8 } }
      - { label: 12, set: { wrap.worker.count: 12, training.byzantine: 12 } }
      - { label: 16, set: { wrap.worker.count: 16, training.byzantine: 16 } }
seeds: 1..5
alsoSeeded: [training.seed]
measures:
  - accuracy
charts:
  - { chart: study-lines, title: Accuracy by rule and number of liars, x: liars, y: accuracy, colour: rule }
small:
  set: { training.rounds: 2 }
  axes: { rule: [mean, krum, median], liars: [0, 8] }
  seeds: 1
