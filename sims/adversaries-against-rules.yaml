name: adversaries-against-rules
about: >-
  Every adversary against every rule: the accuracy after six rounds when ten of forty workers lie. Each rule but
  the mean is told that ten may.
scenario: ../scenarios/calm.yaml
set:
  nodes: { worker: 40, client: 1 }
  training: { model: softmax, rounds: 6, localEpochs: 1, clippingRadius: 1, byzantine: 10 }
  expect: [{ always: one model per round }, { sometimes: { attendance: ">= 28" } }, { eventually: training finished }]
axes:
  adversary:
    title: adversary
    values:
      - { label: nobody, set: { wrap.worker: { count: 0, as: zero } } }
      - { label: sign-flip ×1, set: { wrap.worker: { count: 10, as: sign-flip, factor: 1 } } }
      - { label: scaling ×10, set: { wrap.worker: { count: 10, as: scaling, factor: 10 } } }
      - { label: gaussian, set: { wrap.worker: { count: 10, as: gaussian } } }
      - { label: zero, set: { wrap.worker: { count: 10, as: zero } } }
      - { label: stale-replay, set: { wrap.worker: { count: 10, as: stale-replay } } }
      - { label: non-finite, set: { wrap.worker: { count: 10, as: non-finite } } }
      - { label: label-flip, set: { wrap.worker: { count: 10, as: label-flip } } }
      - { label: ipm ×0.1, set: { wrap.worker: { count: 10, as: ipm, factor: 0.1 } } }
      - { label: ipm ×100, set: { wrap.worker: { count: 10, as: ipm, factor: 100 } } }
      - { label: alie, set: { wrap.worker: { count: 10, as: alie } } }
      - { label: equivocation, set: { wrap.worker: { count: 10, as: equivocation } } }
      - { label: silence, set: { wrap.worker: { count: 10, as: silence } } }
      - { label: twins, set: { wrap.worker: { count: 10, as: twins } } }
  rule:
    title: rule
    path: training.aggregate
    values: [mean, median, trimmed-mean, krum, multi-krum, geometric-median, centered-clipping]
seeds: 1..3
alsoSeeded: [training.seed]
measures:
  - accuracy
charts:
  - { chart: study-heat, title: Accuracy by adversary and rule, x: rule, y: adversary, colour: accuracy }
small:
  set: { training.rounds: 2 }
  axes: { adversary: [zero, ipm ×100, twins], rule: [mean, multi-krum, geometric-median] }
  seeds: 1
