name: mimic-on-sorted-mnist
about: >-
  A smaller form of the setting of Karimireddy, He and Jaggi (ICLR 2022). Twenty honest workers share MNIST, sorted by label, and take one
  step a round. Five attackers hold no data, and copy the update of one honest worker.
nodes: { bootstrap: 1, aggregator: 1, worker: 25, client: 1 }
training:
  dataset: mnist
  partition: sorted
  model: cnn
  rounds: 300
  localSteps: 1
  batch: 32
  rate: 0.02
  momentum: 0
  quorum: 100%
  aggregate: average
  byzantine: 5
wrap: { worker: { who: 20..24, as: mimic, holdsData: false } }
expect:
  - sometimes: a round counted the update of an adversary
  - eventually: training finished
