# Resolved scenario of Orrery, format 1
# Every value of one run: `orrery run` on this file is the same run again.
name: plants
about: ""
seed: 1
salt: 0
world: sim
nodes:
  peer: 2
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
  - eventually: the peers finish their training
limits:
  virtualTime: 6s
  stalledAfter: 5m
  events: 100000000
chat:
  chatsMax: 32
  unreadMax: 200
  unsentMax: 100
  retryAfter: 1s
  giveUpAfter: 24h
  linger: 1m
  groups: 0
  members: 2
  messages: 10
  every: 1s
  close: false
peerWork:
  rounds: 1
  authorizing: 100
  workers: 8
  samples: 200
  csv: plants.csv
  model: trainer
  bundle:
    tar: code.tar
    trainer: python3 train.py
    installedBy: all
  result: full
  control: false
sessions:
  handshake: hardened
  pattern: XX
  pinned: true
  mode: ratchet
  strangers: ask
  contacts: []
  limits:
    connections: 100
    handshakes: 64
    perAddress: 8
    requests: 16
    queue: 1024
    remembered: 512
    messageRate:
      burst: 100
      every: 20ms
    addressRate:
      burst: 16
      every: 500ms
    identityRate:
      burst: 16
      every: 500ms
    offenceRate:
      burst: 16
      every: 10s
    banFor: 10m
    rememberFor: 5m
    timeout: 10s
    pingAfter: 30s
  identity: scenario
  outsiders: 0
  dials: []
  answers: off
  probeEvery: off
dataFolder: ./data
programFolder: ../../..
edition: 5
