name: diloco-against-synchronous
about: >-
  Traffic and accuracy of DiLoCo against synchronous steps. Eight peers train the default mlp on the digits, and each takes 720 steps on
  the same samples under both methods. DiLoCo averages every 120 steps.
scenario: common/eight-workers.yaml
set:
  nodes.swarm-peer: 8
  swarm: { dataset: digits, model: mlp, batch: 32, optimizer: adamw, evaluateEvery: 720 }
  shared-checkpoints.every: 720
# Optimiser, rate, decay and schedule were tuned for each method on the seeds 101 and 102, which the study does not use.
axes:
  method:
    values:
      - label: synchronous steps
        set: { swarm: { method: synchronous, rounds: 720, rate: 0.04, weightDecay: 0.25, rateSchedule: { name: linear, warmup: 60 } } }
      - label: DiLoCo
        set: { swarm: { rounds: 6, localSteps: 120, rate: 0.01, weightDecay: 0.1, rateSchedule: linear, outerRate: 1, outerMomentum: 0.5 } }
      - label: DiLoCo, int8
        set:
          swarm: { rounds: 6, localSteps: 120, rate: 0.01, weightDecay: 0.1, rateSchedule: linear, outerRate: 1, outerMomentum: 0.5 }
          swarm.compression: int8
seeds: 1..4
alsoSeeded: [swarm.seed]
measures: [accuracy, { measure: bytes-of-rounds, as: bytes }, { measure: seconds-of-rounds, as: seconds }]
contrasts:
  - { as: accuracy-gained, of: accuracy, baseline: { method: synchronous steps } }
  - { as: share-of-traffic, of: bytes, baseline: { method: synchronous steps }, relative: true }
charts:
  - { chart: study-bars, title: Accuracy against that of synchronous steps, x: method, y: accuracy-gained }
  - { chart: study-magnitudes, title: Traffic, x: method, y: bytes }
limits: { time: 1h }
small:
  set: { swarm: { model: bowl, dimensions: 100 } }
  axes: { method: [synchronous steps, DiLoCo] }
  seeds: 1
