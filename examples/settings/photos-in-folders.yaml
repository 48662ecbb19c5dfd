# yaml-language-server: $schema=../../scenario.schema.json
name: photos-in-folders
about: Learns from images of different sizes, which lie in one folder for each class.
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
dataFolder: data
training:
  dataset: images:photos
  # Every image is scaled to this height and width.
  imageSize: [4, 4]
  model: softmax
  rounds: 3
expect:
  - atEnd: { accuracy: ">= 0.9" }
