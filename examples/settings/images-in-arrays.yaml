# yaml-language-server: $schema=../../scenario.schema.json
name: images-in-arrays
about: Learns from images in an .npz file whose arrays have names of their own, and whose channels come last.
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
dataFolder: data
training:
  dataset: numpy:tiles.npz
  inputs: pixels
  label: colour
  channels: last
  testData: test-tiles.npz
  testLabel: answer
  model: softmax
  rounds: 3
expect:
  - atEnd: { accuracy: ">= 0.9" }
