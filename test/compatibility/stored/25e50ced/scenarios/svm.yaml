name: svm
draws: 3
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training: { model: ../src/linear-svm.ts, rate: 0.0003, rounds: 2, localEpochs: 1 }
expect: [{ eventually: training finished }]
