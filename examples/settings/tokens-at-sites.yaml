# yaml-language-server: $schema=../../scenario.schema.json
name: tokens-at-sites
about: Two sites classify texts that they have already turned into token ids.
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training:
  dataset: sites
  sites:
    folder: data/reviews
    format: numpy
    # Each sample is four ids, all below 20.
    shape: [4]
    vocabulary: 20
    classes: 2
  model: { layers: [embedding 4, flatten, dense 2] }
  rounds: 3
expect:
  - eventually: every site has the model
