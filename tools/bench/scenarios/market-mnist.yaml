name: market-mnist
about: A CNN learns MNIST on the market of `chain init --market --validators 1`. The run ends with the model.
nodes: { validator: 1, requester: 1, provider: 4, auditor: 3 }
simplex: { delta: 1s, emptyBlockAfter: 500ms, steadyBlocks: true }
chain: { keepBlocks: 2048 }
ledger:
  open: true
  unbondingBlocks: 10000000
  balance: 10000000
  market:
    rules: 4
    offerBlocks: 60
    leaseBlocks: 120
    beaconBlocks: 60
    moveBlocks: 120
    reviewBlocks: 120
    sweepBlocks: 120
    leaveBlocks: 240
market: { jobs: 0, workerStake: 1000000 }
requesters:
  tables: { mnist: { dataset: mnist } }
operate:
  - at: 10s
    name: market.post
    input:
      name: cnn
      table: mnist
      layers: [conv 8 5, relu, maxpool 2, conv 16 5, relu, maxpool 2, dense 10]
      steps: 8000
      providers: 4
    expect: answered
  - { at: { observe: job-concluded }, name: market.model, input: { job: cnn }, expect: answered }
limits: { virtualTime: 900s, afterCalls: 1ms }
expect:
  - eventually: { jobAccuracy: '>= 0.95' }
