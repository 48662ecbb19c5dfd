# yaml-language-server: $schema=../scenario.schema.json
name: tiny-uplinks
about: Workers upload at 256 kbit/s, and send 5% of each update. With --set training.compression=off the accuracy comes too late.
nodes: { bootstrap: 1, aggregator: 3, worker: 8, client: 1 }
training: { dataset: digits, model: mlp, hidden: 50, rounds: 14, compression: { name: top-k, keep: 5% } }
network: { profile: wan }
faults:
  - { id: tiny-uplinks, at: round 1, link: { from: { worker: all }, to: { aggregator: all }, bandwidth: 256kbit/s } }
expect:
  - always: one model per round
  - sometimes: { attendance: ">= 8" }
  - eventually: training finished
  - eventually: { accuracy: ">= 0.90", within: 15s }
  - atEnd: { accuracy: ">= 0.90" }
