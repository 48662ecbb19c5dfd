name: ways-of-training
about: >-
  Traffic and virtual time to 90 % accuracy for every way of training. Eight workers on links of 10 Mbit/s train an mlp of 19,090 weights
  on the digits, and every way trains on 64,000 samples in all. Handing out the data, which only federated rounds do, is not counted.
scenario: common/eight-workers.yaml
# A shard has 1,000 samples, so 40 steps are one epoch. The rates follow a trial of 0.025, 0.05 and 0.1 for each way without
# compression, on seed 101.
set:
  $section: { dataset: digits, model: mlp, hidden: 24, batch: 25, optimizer: sgd, rate: 0.025, momentum: 0.9 }
axes:
  way:
    title: way of training
    values:
      - label: federated rounds
        section: training
        set: { nodes: { bootstrap: 1, aggregator: 1, worker: 8, client: 1 }, training: { rounds: 8, localEpochs: 1 } }
      - label: FedBuff
        section: asynchronous
        set:
          nodes: { parameter-server: 1, async-worker: 8 }
          asynchronous: { rounds: 16, buffer: 4, localSteps: 40, rate: 0.1, momentum: 0.5 }
      - label: parameter server
        section: asynchronous
        set:
          nodes: { parameter-server: 1, async-worker: 8 }
          asynchronous: { rounds: 64, buffer: 1, localSteps: 40, serverRate: 0.25, evaluateEvery: 2 }
      - label: synchronous steps, ring
        section: swarm
        set:
          nodes: { swarm-peer: 8 }
          swarm: { method: synchronous, topology: ring, rounds: 320, rate: 0.1, evaluateEvery: 5 }
          shared-checkpoints.every: 320
      - label: synchronous steps, butterfly
        section: swarm
        set:
          nodes: { swarm-peer: 8 }
          swarm: { method: synchronous, topology: butterfly, rounds: 320, rate: 0.1, evaluateEvery: 5 }
          shared-checkpoints.every: 320
      - label: gossip averaging
        section: gossip-averaging
        set: { nodes: { gossip-learner: 8 }, gossip-averaging: { topology: ring, rounds: 8, localSteps: 40 } }
      - label: DiLoCo
        section: swarm
        set:
          nodes: { swarm-peer: 8 }
          swarm: { method: diloco, rounds: 8, localSteps: 40, outerRate: 1, outerMomentum: 0.5 }
      - label: federated rounds, top-k of 5 %
        section: training
        set:
          nodes: { bootstrap: 1, aggregator: 1, worker: 8, client: 1 }
          training: { rounds: 8, localEpochs: 1, compression: { name: top-k, keep: 5% } }
      - label: federated rounds, QSGD
        section: training
        set: { nodes: { bootstrap: 1, aggregator: 1, worker: 8, client: 1 }, training: { rounds: 8, localEpochs: 1, compression: qsgd } }
      - label: federated rounds, sign
        section: training
        set: { nodes: { bootstrap: 1, aggregator: 1, worker: 8, client: 1 }, training: { rounds: 8, localEpochs: 1, compression: sign } }
      - label: federated rounds, int8
        section: training
        set: { nodes: { bootstrap: 1, aggregator: 1, worker: 8, client: 1 }, training: { rounds: 8, localEpochs: 1, compression: int8 } }
      - label: federated rounds, ternary
        section: training
        set: { nodes: { bootstrap: 1, aggregator: 1, worker: 8, client: 1 }, training: { rounds: 8, localEpochs: 1, compression: ternary } }
      - label: DiLoCo, top-k of 5 %
        section: swarm
        set:
          nodes: { swarm-peer: 8 }
          swarm: { method: diloco, rounds: 8, localSteps: 40, outerRate: 1, outerMomentum: 0.5, compression: { name: top-k, keep: 5% } }
      - label: DiLoCo, QSGD
        section: swarm
        set:
          nodes: { swarm-peer: 8 }
          swarm: { method: diloco, rounds: 8, localSteps: 40, outerRate: 1, outerMomentum: 0.5, compression: qsgd }
      - label: DiLoCo, sign
        section: swarm
        set:
          nodes: { swarm-peer: 8 }
          swarm: { method: diloco, rounds: 8, localSteps: 40, outerRate: 1, outerMomentum: 0.5, compression: sign }
      - label: DiLoCo, int8
        section: swarm
        set:
          nodes: { swarm-peer: 8 }
          swarm: { method: diloco, rounds: 8, localSteps: 40, outerRate: 1, outerMomentum: 0.5, compression: int8 }
      - label: DiLoCo, ternary
        section: swarm
        set:
          nodes: { swarm-peer: 8 }
          swarm: { method: diloco, rounds: 8, localSteps: 40, outerRate: 1, outerMomentum: 0.5, compression: ternary }
seeds: 1..3
alsoSeeded: [$section.seed]
measures:
  - { measure: bytes-to, as: bytes-to-90, with: { of: accuracy, atLeast: 0.9, without: [JoinAccepted] } }
  - { measure: seconds-to, as: seconds-to-90, with: { of: accuracy, atLeast: 0.9, after: shard-stored } }
  - { measure: bytes-of-rounds, as: bytes-in-all, with: { without: [JoinAccepted] } }
  - accuracy
charts:
  - { chart: study-magnitudes, title: Traffic to 90 % accuracy, x: way, y: bytes-to-90 }
  - { chart: study-magnitudes, title: Time to 90 % accuracy, x: way, y: seconds-to-90 }
limits: { time: 1h }
small:
  axes: { way: [FedBuff, gossip averaging, 'DiLoCo, int8', 'federated rounds, sign'] }
  seeds: 1
