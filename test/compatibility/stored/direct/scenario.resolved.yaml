# Resolved scenario of Orrery, format 1
# Every value of one run: `orrery run` on this file is the same run again.
name: tuned
about: ""
seed: 1
salt: 0
world: direct
nodes:
  aggregator: 1
  bootstrap: 1
  client: 1
  worker: 2
roles: {}
network:
  latency:
    logNormal:
      median: 40ms
      sigma: 0.4
  loss: 0%
  bandwidth: 100 Mbit/s
  duplicate: 0%
  reorder: 0%
  corrupt: 0%
  mtu: 1200 B
  retransmit: 200ms
  stallLimit: 10s
  keepAlive: 5s
  dialTimeout: 5s
  keepTimeouts: []
device:
  speed: 1 GFLOP/s
  spread: 0.3
  service: 20us
disk:
  save: 2ms
  size: 1 GiB
clock:
  skew: 0us
  drift: 0ppm
start:
  stagger: 1ms
wrap: {}
faults: []
reseed: []
expect:
  - eventually: training finished
limits:
  virtualTime: 1h
  stalledAfter: 5m
  events: 100000000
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
  dataset: digits
  partition: iid
  alpha: 0.5
  gamma: 0.5
  model: bowl
  hidden: 100
  dimensions: 4
  start: drawn
  rate: auto
  seed: 1
  rounds: 2
  quorum: 70%
  roundTimeout: 4s
  joinTimeout: 10s
  aggregate: mean
  byzantine: 0
  clippingRadius: 1
  clippingIterations: 3
  smoothing: 0.000001
  smoothingIterations: 8
  localEpochs: 2
  batch: 32
  momentum: 0.9
  heartbeatEvery: 1s
  suspectAt: 8
  deviationMin: 250ms
  followEvery: 5s
  retryAfter: 1s
  resendAfter: 2s
worker:
  leaveAfterRound: off
edition: 5
