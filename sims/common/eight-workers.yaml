# What the studies of the ways of training share. Each cell adds its nodes and its section, so this file cannot run alone.
name: eight-workers
about: Eight equal workers train one model over a wide-area network, and nothing goes wrong.
network: { profile: wan, bandwidth: 10 Mbit/s }
device: { speed: 1 GFLOP/s }
limits: { virtualTime: 2h }
expect:
  - sometimes: round-evaluated
