# A study: orrery study rules-against-attacks.yaml
name: rules-against-attacks
about: Three robust rules with settings of their own, each against attacks that are tuned too.
scenario: attacked-training.yaml
seeds: 1..2
measures: [accuracy]
axes:
  rule:
    values:
      # More steps let the centre follow the honest updates further in one round.
      - { label: centered clipping, set: { training.aggregate: centered-clipping, training.clippingIterations: 5 } }
      # Each of two iterations looks at 200 coordinates, and drops as many updates as there may be attackers.
      - label: DnC
        set: { training.aggregate: dnc, training.dncIterations: 2, training.dncCoordinates: 200, training.dncFilter: 1 }
      # MoNNA averages the updates that are nearest to that of a worker whom you trust.
      - { label: MoNNA, set: { training.aggregate: monna, training.trustedWorker: worker-00 } }
  attack:
    values:
      # The attackers lie one and a half standard deviations from the honest mean.
      - { label: ALIE, set: { wrap.worker.as: alie, wrap.worker.deviations: 1.5 } }
      - { label: mimic, set: { wrap.worker.as: mimic, wrap.worker.victim: 0 } }
      - { label: min-max, set: { wrap.worker.as: min-max, wrap.worker.perturbation: sign } }
      - { label: Fang, set: { wrap.worker.as: fang, wrap.worker.against: trimmed-mean } }
      # In each round, the attackers try out factors against the rule, and send the most harmful one.
      - { label: searched IPM, set: { wrap.worker.as: optimal-ipm, wrap.worker.search: wide, wrap.worker.evaluations: 10 } }
