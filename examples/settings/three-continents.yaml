# yaml-language-server: $schema=../../scenario.schema.json
name: three-continents
about: A training across three continents, on lines that are slow and lose frames.
nodes: { bootstrap: 1, aggregator: 3, worker: 4, client: 1 }
training:
  dataset: digits
  model: softmax
  rounds: 3
  # Each number of an update is rounded to one of 15 steps.
  compression: { name: qsgd, levels: 15 }
  # Three workers train in a round, and the fourth sends nothing meanwhile.
  selection: { workers: 3 }
  resting: silent
network:
  latency:
    regions:
      names: [europe, america, asia]
      # One way, from the region of the row to that of the column.
      median: [[15ms, 50ms, 110ms], [50ms, 20ms, 90ms], [110ms, 90ms, 25ms]]
      sigma: 0.2
  bandwidth: 2 Mbit/s
  loss: 1%
  # Default time-outs allow for 100 kbit/s and 600ms, as they do on deployed nodes.
  assumeSlow: true
  # Set these to what the operating systems and firewalls on the way really do.
  retransmit: 400ms
  dialTimeout: 20s
  keepAlive: 45s
  stallLimit: 2m
# Each message costs its receiver some time, as on a small virtual machine.
device: { service: 200us }
faults:
  # While a route changes, frames wait, and the connections stay up.
  - id: route-changes
    at: { observe: update-counted, occurrence: 2, since: 100ms, before: 1m }
    link: { from: { worker: all }, to: all, hold: true }
    for: 3s
# A run that goes wrong ends early: after this many events, or when one task takes this long in real time.
limits: { events: 1000000, taskTimeout: 60s }
expect:
  - always: one model per round
  - eventually: training finished
