name: wards
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training:
  dataset: sites
  label: outcome
  sites: { classes: [well, ill], columns: { age: { mean: 55, deviation: 15 } } }
  privacy: { mechanism: dp-sgd, epsilon: 3 }
expect: [{ eventually: training finished }]

# Written by orrery deploy: the defaults that this network began with, so that no upgrade changes them.
resolved:
  settings: bbacc0cae6a9e1e5
  values:
    client:
      stopAfterRound: off
    committee:
      electionTimeout: 800ms
      heartbeatEvery: 200ms
      checkpointEvery: 5
      quorum: majority
      trustDisk: true
    membership:
      announceEvery: 5s
      presenceTimeout: 15s
      exchangeEvery: 2s
      retryAfter: 1s
    training:
      partition: iid
      alpha: 0.5
      gamma: 0.5
      model: mlp
      hidden: 100
      dimensions: 1000
      start: drawn
      rate: 1.2
      seed: 1
      rounds: 60
      quorum: 70%
      roundTimeout: 4s
      joinTimeout: 10s
      bandwidth: 20 Mbit/s
      stretched:
        - roundTimeout
        - joinTimeout
        - resendAfter
        - deviationMin
        - trainerTimeout
        - stepTimeout
        - electionTimeout
      siteMetrics: noised
      figures: all
      trainAlone: auto
      aggregate: mean
      byzantine: 0
      clippingRadius: 1
      clippingIterations: 3
      smoothing: 0.000001
      smoothingIterations: 8
      localEpochs: 1
      batch: 32
      momentum: 0
      rateSchedule: linear
      privacy:
        delta: 0.00001
        clip: 4
        samplingRate: 100%
        drift: 0.2
      heartbeatEvery: 1s
      suspectAt: 8
      deviationMin: 250ms
      followEvery: 5s
      retryAfter: 1s
      resendAfter: 2s
    worker:
      leaveAfterRound: off
