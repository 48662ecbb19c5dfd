# yaml-language-server: $schema=../../scenario.schema.json
name: peers-share-a-table
about: One peer deals its table to two others on slow lines, and they train it for several passes a round.
nodes: { peer: 3 }
peerWork:
  csv: data/hospitals/north/patients.csv
  label: outcome
  model: softmax
  # The owners of the other peers allow only these models.
  builtInModels: [softmax, mlp]
  rounds: 3
  epochs: 4
  # Shards get the time that they need at 100 kbit/s, and every other request at least 20 s.
  waitsBySize: true
  requestSeconds: 20
network: { latency: 300ms, bandwidth: 200 kbit/s }
limits: { virtualTime: 2m }
expect:
  - eventually: the peers finish their training
