name: fedbuff-against-rounds
about: >-
  Time and traffic to 90 % accuracy when ten of twenty workers compute ten times slower, as in the scenario half-of-them-slow.
  Rounds either wait for all workers, or close at a deadline that just fits the fast ones. Each way has one server, takes about 13 steps
  for an update, and is tried with the same optimisers. Joining and handing out data are not counted.
scenario: common/twenty-phones.yaml
set: { $section.model: mlp, $section.hidden: 24 }
axes:
  way:
    title: way of training
    values:
      - label: wait for all
        section: training
        set:
          nodes: { bootstrap: 1, aggregator: 1, worker: 20, client: 1 }
          training: { rounds: 12, localEpochs: 1, quorum: 100%, roundTimeout: off }
          faults: [{ id: slow-devices, at: 0s, slow: { nodes: { worker: 10..19 }, factor: 10 } }]
      - label: deadline
        section: training
        set:
          nodes: { bootstrap: 1, aggregator: 1, worker: 20, client: 1 }
          training: { rounds: 48, localEpochs: 1, quorum: 25%, roundTimeout: 500ms, joinTimeout: 1s }
          faults: [{ id: slow-devices, at: 0s, slow: { nodes: { worker: 10..19 }, factor: 10 } }]
      - label: FedBuff
        section: asynchronous
        set:
          nodes: { parameter-server: 1, async-worker: 20 }
          asynchronous: { rounds: 48, localSteps: 13, buffer: 10 }
          faults: [{ id: slow-devices, at: 0s, slow: { nodes: { async-worker: 10..19 }, factor: 10 } }]
  data:
    title: data of the workers
    values:
      - { label: alike, set: { $section.rounds: 12 } }
      - { label: Dirichlet 0.3, set: { $section.partition: dirichlet, $section.alpha: 0.3 } }
  optimiser:
    title: rate/momentum
    values:
      - { label: 0.05/0.9, set: { $section.rate: 0.05, $section.momentum: 0.9 } }
      - { label: 0.2/0.5, set: { $section.rate: 0.2, $section.momentum: 0.5 } }
seeds: 1..3
alsoSeeded: [$section.seed]
measures:
  - { measure: seconds-to, with: { of: accuracy, atLeast: 0.9, after: shard-stored }, as: seconds-to-90 }
  - { measure: bytes-to, with: { of: accuracy, atLeast: 0.9, without: [JoinAccepted] }, as: bytes-to-90 }
charts:
  - { chart: study-bars, title: Time to 90 % accuracy by way of training and rate/momentum, x: data, y: seconds-to-90, colour: way }
small:
  axes: { way: [deadline, FedBuff], data: [alike], optimiser: [0.2/0.5] }
  seeds: 1
