# The sections of docs/reference/details.md. `FILE` quotes the file's header comment, `FILE NAME…` these declarations,
# and `FILE NAME?…` only their comments.
Trace files:
  - src/judge/trace-format.ts
  - src/judge/trace-format.ts recordKinds recordOffsets TraceHeader
Model files:
  - src/ml/models/model-file.ts
Training checkpoints:
  - src/protocols/learning/training/checkpoint-file.ts
  - src/protocols/learning/training/checkpoint-file.ts TrainingCheckpoint
CSV files:
  - src/ml/data/csv-file.ts
Compressed updates:
  - src/ml/compression/compression.ts
  - src/ml/compression/int8.ts
  - src/ml/compression/few-bits.ts
  - src/ml/compression/top-k.ts
Robust rules:
  - src/ml/rules/trimmed-mean.ts
  - src/ml/rules/meamed.ts
  - src/ml/rules/krum.ts
  - src/ml/rules/bulyan.ts
  - src/ml/rules/minimum-diameter.ts
  - src/ml/rules/monna.ts
  - src/ml/rules/geometric-median.ts
  - src/ml/rules/centered-clipping.ts
  - src/ml/rules/spectral-rules.ts divideAndConquer? filterByCovariance? averageLeastVarying?
  - src/ml/rules/fltrust.ts
  - src/ml/rules/sign-guard.ts
  - src/ml/rules/pre-aggregation.ts
Oort:
  - src/ml/selection/oort.ts
  - src/ml/selection/oort.ts exploration pacer clippingPercentile stalenessWeight cutOff oortScores
Leakage attacks:
  - src/ml/leakage/first-layer.ts
  - src/ml/leakage/inversion.ts
  - src/ml/leakage/membership.ts
Raft:
  - src/protocols/raft/raft.ts
The model of the committee:
  - src/apps/learning/models/round-commit.ts
Invariants of invited networks:
  - src/authoring/protocols/roster/invariants.ts
  - src/authoring/protocols/roster/invariants.ts neverRollsBack? oneKeyPerInvitation? nothingForRemoved? catchesUp?
  - src/protocols/learning/queue/invariants.ts runsOnce? spentOnce? trainsOnlyIfApproved?
Adversaries:
  - src/authoring/actors/adversaries/define.ts
  - src/authoring/actors/adversaries/define.ts Tap AdversaryDefinition
Drawn faults:
  - src/faults/drawn-kind.ts DrawnKind
Buggify points:
  - src/kernel/node/buggify.ts
Device readings:
  - src/kernel/node/device.ts DeviceReading
Priority walks:
  - src/checker/walks/priorities.ts
Fair shrinking:
  - src/analysis/shrink/fairness.ts
Intervals:
  - src/analysis/study/statistics.ts
  - src/analysis/study/paired.ts estimateOfRatio? estimateOfBest?
Security expectations:
  - src/authoring/protocols/security.ts
  - src/authoring/protocols/security.ts agreement initiatorAgreement responderAgreement
  - src/authoring/protocols/security.ts secret? noManInTheMiddle? honestPeersAgree? intruderFinishes?
Recipes of an intruder:
  - src/crypto/recipes.ts
  - src/crypto/recipes.ts functions
Thieves:
  - src/authoring/protocols/thief.ts Loot TheftPeriod TheftAttempt Thief
Routes of the explorer:
  - src/explorer/api.ts
Trends of a soak:
  - src/run/soak/trend.ts
Limits on peers:
  - src/host/guard.ts GuardLimits guardLimits
  - src/live/node/transport/buffers.ts BufferLimits memberBufferLimits outsiderBufferLimits
Limits on strangers:
  - src/live/node/open/options.ts OpenLimits openLimits
WebSocket transport:
  - src/live/node/websocket/transport.ts
Simplex:
  - src/protocols/chain/simplex/rules.ts
  - src/apps/chain/models/simplex.ts
Transactions:
  - src/protocols/chain/ledger/transactions.ts ChangeSchema motion GoverningOrderSchema CouncilOrderSchema
    CouncilActionSchema ActionSchema TransactionSchema
Ledger entries:
  - src/protocols/chain/ledger/entries.ts accountKey stakeKey validatorKey reputationKey contributionsKey ownerKey
    jobKey roundKey tabKey proposalKey epochEndKey releasesKey deadlinesKey chainKey parametersKey supplyKey
    councilKey pauseKey setKey turnsKey candidatesKey openProposalsKey
Deterrence:
  - src/protocols/market/economy/deterrence.ts
  - src/protocols/market/economy/shirking.ts
  - src/protocols/market/work-proof/freivalds.ts
Files of the virtual machine:
  - src/protocols/market/vm/tensor-bytes.ts
  - src/protocols/market/vm/checkpoint-file.ts
Mesh:
  - src/protocols/mesh/bounds.ts frameBytesMax bounds rates
  - src/apps/mesh/radio.ts Radio RadioEvents
STIM and UEPS:
  - src/protocols/peers/bundles/stim.ts
  - src/protocols/peers/ueps/packet.ts
Known browsers:
  - src/apps/tunnels/capture/known-clients.ts knownClients
