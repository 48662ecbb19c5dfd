# The keys of sections that live nodes apply as simulated ones do. Add a key here if actors, their tasks or the
# section's `prepare` read it. If only a run or its judge does, add it to the section's `simulatedKeys` instead.
asynchronous: dataset label ignore categories decimal missing predict targets features testData testLabel inputs
  channels imageSize colour partitionBy partition alpha gamma model hidden dimensions start rate trainer trainerTimeout
  trainerProcesses seed rounds localSteps batch optimizer momentum weightDecay rateSchedule evaluateEvery compression
  buffer stalenessMax stalenessExponent concurrency patience retryAfter aggregate byzantine clippingRadius
  clippingIterations smoothing smoothingIterations preAggregate bucketSize dncFilter dncCoordinates dncIterations
  rootSamples aggregateOptions strategy strategies serverRate serverRateSchedule
chain: statusEvery snapshotEvery keepBlocks mempool checkpointFrom
chainTraining: dataset label ignore categories decimal missing predict targets features testData testLabel inputs
  channels imageSize colour partitionBy partition alpha gamma model hidden dimensions start rate seed rounds localEpochs
  batch momentum roundTimeout reward deadlineBlocks watchers
chat: chatsMax unreadMax unsentMax retryAfter giveUpAfter linger groups members messages every close
client: stopAfterRound
committee: electionTimeout heartbeatEvery checkpointEvery quorum trustDisk
gossip: tellers rumours tellEvery size neighbours fanOut ttl compareEvery
gossip-averaging: dataset label ignore categories decimal missing predict targets features testData testLabel inputs
  channels imageSize colour partitionBy partition alpha gamma model hidden dimensions start rate trainer trainerTimeout
  trainerProcesses seed rounds localSteps batch optimizer momentum weightDecay rateSchedule evaluateEvery compression
  topology neighbours aggregate byzantine preAggregate clippingRadius clippingIterations smoothing smoothingIterations
  mixing wait staleness saveEvery
inference: model precision weightsOn manifest requests verifyEvery concurrency queue chunkTokens deadlineMin patience
  batchTokens sessions sessionsPerClient cacheTokens sessionTimeout devicePolicy
ledger: signatures validators stake stakes leaders balance balances supply council minimumFee feeBurnBps feeTreasuryBps
  blockReward epochBlocks unbondingBlocks stakePerPower minimumStake setSizeMax setSizeMin doubleVoteSlashBps
  downtimeSlashBps downtimeWindowTurns downtimeMissesMax jailBlocks proposalThreshold proposalDeposit votingBlocks
  quorumBps lateQuorumBlocks timelockBlocks reputationPeriodBlocks reputationDecay reputationTier market keys
lightClients: witnesses transfers script
market: jobs kind steps stepGas price baseFeeMax speedMin lifeBlocks jobsPerBlock surge recheck cost checkCost worth
  interestPpm slots workerStake auditorStake strategies tactics
marketplace: sponsors workers auditors speed speedSpread outages outageBlocks deaths control
membership: announceEvery presenceTimeout exchangeEvery retryAfter
mesh: ttl lifetime attempts retryAfter copies carries carriesPerSender syncEvery messages posts sendFrom sendUntil size
  long longSize
mix-client: messages writeEvery contacts
mixnet: layers format size delay sendEvery loopEvery mixLoopEvery patience suspectAfter epoch overlap lifetime
  announceEvery tagsMax queueMax
peerWork: rounds authorizing workers samples timeoutSeconds control
placement: memory servers replicas margin askEvery gatherFor handOverWithin fetchTimeout loadWithin
proxy: clients fallback
receipts: every credit price retryAfter giveUpAfter settleAfter forgiveAfter
requesters: dataset label ignore categories decimal missing predict targets features testData testLabel inputs channels
  imageSize colour seed batch hidden rate inFlight purpose retention revokeAt
sessions: handshake pattern pinned mode strangers contacts advertise limits identity outsiders dials answers probeEvery
shared-checkpoints: every vouchers keep retryAfter shareTimeout attempts
simplex: delta emptyBlockAfter steadyBlocks
swarm: method dataset label ignore categories decimal missing predict targets features testData testLabel inputs
  channels imageSize colour partitionBy partition alpha gamma model hidden dimensions start rate trainer trainerTimeout
  trainerProcesses seed rounds localSteps batch optimizer momentum weightDecay rateSchedule evaluateEvery compression
  outerRate outerMomentum divideBySpeed topology aggregate byzantine clippingRadius clippingIterations smoothing
  smoothingIterations preAggregate bucketSize crossCheck crossCheckTolerance lostParts slack bandwidth minGroup
  groupWait requestTimeout heartbeatEvery stateTimeout linger
training: dataset label ignore categories decimal missing predict targets features testData testLabel inputs channels
  imageSize colour partitionBy partition alpha gamma model hidden dimensions start rate trainer trainerTimeout
  trainerProcesses seed rounds quorum roundTimeout joinTimeout selection earlyStopping resume aggregate byzantine
  clippingRadius clippingIterations smoothing smoothingIterations preAggregate bucketSize dncFilter dncCoordinates
  dncIterations trustedWorker rootSamples aggregateOptions localEpochs batch momentum strategy strategies serverRate
  serverRateSchedule rateSchedule optimizer weightDecay personal averagePersonal clientMetrics clientTest compression
  secureAggregation privacy consent heartbeatEvery suspectAt deviationMin followEvery retryAfter resendAfter
tunnels: routes policy policyOf privacyFloor lowBattery profile keyUpdate ticketRate probeEvery probeSpareEvery
  silenceFloor giveUpAfter retryAfter dwell forgetAfter buffer flowsMax sessionsMax owner workload battery
worker: leaveAfterRound
