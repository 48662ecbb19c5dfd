name: bucketing-against-mimic
about: >-
  Five rules, without and with bucketing, when five of 25 workers copy an honest one and MNIST is sorted by label. It
  repeats an experiment of Karimireddy, He and Jaggi (ICLR 2022), and needs the files of the data set mnist.
scenario: common/mimic-on-sorted-mnist.yaml
axes:
  rule:
    title: rule
    values:
      - { label: average, set: { training.aggregate: average } }
      - { label: Krum, set: { training.aggregate: krum } }
      - { label: median, set: { training.aggregate: median } }
      - { label: geometric median, set: { training.aggregate: geometric-median } }
      # The paper clips gradients at 10. An update is a gradient times the rate.
      - { label: centered clipping, set: { training.aggregate: centered-clipping, training.clippingRadius: 0.2 } }
  buckets:
    title: buckets
    values:
      - { label: none, set: { training.preAggregate: [] } }
      - { label: of 2, set: { training.preAggregate: bucketing, training.bucketSize: 2 } }
seeds: 1
alsoSeeded: [training.seed]
measures:
  - { measure: mean-of, with: { of: accuracy, fromRound: 226 }, as: late-accuracy }
  - accuracy
contrasts:
  - { as: gain, of: late-accuracy, baseline: { buckets: none } }
published:
  source: >-
    Karimireddy, He and Jaggi, "Byzantine-Robust Learning on Heterogeneous Datasets via Bucketing" (ICLR 2022), as in
    the output of the authors' repository. Both columns are the mean test accuracy in the last quarter of the training.
  of: late-accuracy
  figures:
    - { cell: { rule: average, buckets: none }, value: 0.927 }
    - { cell: { rule: average, buckets: of 2 }, value: 0.927 }
    - { cell: { rule: Krum, buckets: none }, value: 0.373 }
    - { cell: { rule: Krum, buckets: of 2 }, value: 0.532 }
    - { cell: { rule: median, buckets: none }, value: 0.643 }
    - { cell: { rule: median, buckets: of 2 }, value: 0.786 }
    - { cell: { rule: geometric median, buckets: none }, value: 0.789 }
    - { cell: { rule: geometric median, buckets: of 2 }, value: 0.912 }
    - { cell: { rule: centered clipping, buckets: none }, value: 0.915 }
    - { cell: { rule: centered clipping, buckets: of 2 }, value: 0.926 }
  remarks:
    - >-
      The rules have the paper's order, and bucketing helps the same ones: Krum, the median and the geometric median
      gain 0.16 to 0.20 here, and 0.12 to 0.16 in the paper. Centered clipping gains less than 0.02, and the average nothing.
    - >-
      This study is smaller, so that a cell takes less than a processor minute. Its CNN has 5,994 weights, against 1.2
      million with dropout. It trains on 8,000 images, against 60,000, and takes 300 steps at the rate 0.02, against 600
      at 0.01. It has one seed, and the paper's figures are means of three.
    - >-
      The average, centered clipping, and the geometric median with buckets are all 0.01 to 0.02 lower. The average
      hardly suffers from this attack, so that gap is the price of the smaller training.
    - >-
      The geometric median without buckets is 0.05 lower. That is within the paper's own seeds, which range from 0.70 to
      0.89, each with another victim.
    - >-
      Krum and the median are 0.10 to 0.15 lower, and below all of the paper's seeds. A plain PyTorch loop with this CNN
      and these images, and its own random draws, is low too. Without and with buckets, it gives 0.28 and 0.51 for Krum,
      and 0.49 and 0.68 for the median. With the paper's steps and rate, no figure of these four rises by more than 0.03.
      That leaves the smaller model and the fewer images as the likely causes, which were not varied separately. For
      Krum with buckets, the loop is 0.10 above this study, so the seed may explain most of that cell.
charts:
  - { chart: study-bars, title: Accuracy by rule and buckets, x: rule, y: late-accuracy, colour: buckets }
limits: { time: 60m }
small:
  set: { training.dataset: digits, training.model: softmax, training.rounds: 3 }
  axes: { rule: [Krum, geometric median] }
