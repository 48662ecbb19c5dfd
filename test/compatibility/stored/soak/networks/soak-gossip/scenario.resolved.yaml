# Resolved scenario of Orrery, format 1
# Every value of one run: `orrery run` on this file is the same run again.
name: soak-gossip
about: Three nodes tell each other rumours.
seed: 3
salt: 0
world: tcp
nodes:
  gossiper: 2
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
faults:
  - id: soak-power-off-1
    at: 289ms
    drawn: true
    powerOff:
      ids:
        - gossiper-01
    restart: 184ms
  - id: soak-kill-2
    at: 1386ms
    drawn: true
    kill:
      ids:
        - gossiper-01
    restart: 39ms
  - id: soak-full-disk-3
    at: 2431ms
    for: 165ms
    drawn: true
    disk:
      nodes:
        ids:
          - gossiper-01
      full: true
  - id: soak-bad-link-4
    at: 3249ms
    for: 328ms
    drawn: true
    link:
      from:
        ids:
          - gossiper-01
      to:
        ids:
          - gossiper-00
      loss: 20%
  - id: soak-kill-5
    at: 4252ms
    drawn: true
    kill:
      ids:
        - gossiper-01
    restart: 333ms
reseed: []
expect:
  - always: a node hears each rumour once, in order
  - sometimes: rumour-heard
limits:
  virtualTime: 1h
  stalledAfter: 5m
  events: 100000000
gossip:
  tellers: 2
  rumours: 10000
  tellEvery: 500ms
  size: 64 B
  neighbours: 12
  fanOut: 4
  ttl: 8
  compareEvery: 5s
draws: 2
