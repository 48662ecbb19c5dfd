# yaml-language-server: $schema=../scenario.schema.json
name: rough-weather
about: One small training meets every kind of weather, from a slow processor to a torn disk, and still comes to its end.
nodes: { bootstrap: 3, aggregator: 5, worker: 12, client: 2 }
training: { model: bowl, rounds: 12, quorum: 50%, roundTimeout: 3s }
network: { profile: wan, loss: 1% }
clock: { skew: 200ms, drift: 50ppm }
disk: { save: 5ms }
faults:
  - { id: slow-processor, at: round 1, slow: { nodes: { worker: 2 }, factor: 40 } }
  - { id: wrong-clock, at: round 2, clock: { nodes: { worker: 3 }, jump: -20s, drift: 400ppm }, for: 10s }
  - { id: cut, at: round 3, partition: [{ worker: 0..3 }, rest], for: 9s }
  - { id: torn-disks, at: round 4, disk: { nodes: { worker: 8..9 }, tornWrites: true, bitRot: 100% } }
  - { id: crash, at: round 4 + 200ms, kill: { worker: 8..9 }, restart: 2s }
  - { id: outage, at: round 5, powerOff: { worker: 10..11 }, restart: 4s }
  - { id: frozen, at: round 6, pause: { worker: 4..5 }, for: 5s }
  - { id: one-way, at: round 7, gate: { from: { worker: 6 }, to: { aggregator: all } }, for: 4s }
  - { id: bad-line, at: round 8, link: { from: { worker: all }, to: { aggregator: all }, loss: 20%, delay: 150ms }, for: 6s }
  - { id: power-cut, at: round 9 + 500ms, powerOff: { aggregator: all }, restart: 3s }
expect:
  - always: one model per round
  - always: committed rounds only grow
  - sometimes: a round closed without full attendance
  - sometimes: a worker was suspected
  - sometimes: a worker returned
  - sometimes: a worker resumed from disk
  - sometimes: a member restored from its own disk
  - eventually: training finished
