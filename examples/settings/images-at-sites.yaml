# yaml-language-server: $schema=../../scenario.schema.json
name: images-at-sites
about: Two sites train on arrays of images, which they scale in the same way without seeing each other's.
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training:
  dataset: sites
  channels: first
  sites:
    folder: data/cameras
    format: numpy
    shape: [3, 4, 4]
    classes: 3
    # Pixels count from 0 to 255. A list would give each channel its own figures.
    scaling: { mean: 97, deviation: 60 }
    # The sites have few images, so they train on all of them.
    heldOut: 0%
  model: softmax
  rounds: 3
expect:
  - eventually: every site has the model
