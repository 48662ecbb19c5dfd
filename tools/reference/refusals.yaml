# The meanings of refusal codes, for docs/reference/refusals.md. test/tools/refusals.test.ts compares them with the source.
Calls:
  aborted: the caller gave the call up
  badInput: the input does not fit the operation's schema
  badPrivateField: a private field is neither a text nor bytes
  busy: the node has as many such calls under way as it takes; try again
  nodeDown: the node does not run, so the call did not begin
  nodeStopped: the node stopped, or has not finished starting
  noVault: the call has private fields, and the role has no vault
  outcomeUnknown: the node gave the call up, which may still take effect
  rateLimited: the sender asks too often
  saveFailed: the node could not save what the call needs
  taskFailed: a computation failed
  tooManyOperations: 1,024 operations are under way
  unknownOperation: the role has no operation of this name
Messages and disks:
  badBlob missingBlob: a blob that a message names has another size or hash, or is absent
  wrongSize: a vector has another size than the model of its receiver
  wrongSamples: the samples of an update are no number from 0 to 2^32
  badSignature: a signature does not hold
  beyondWindow: a numbered piece or message is too far ahead of the next expected one
  damaged: the file of a live node did not take the save
  diskFull: the disk has no room for the save
  evicted: a connection or session had to make room for another
  flood greylisted: the caller exceeds its rate, or is refused for a while after its offences
  handshake: a connection failed before its handshake ended, for example because the caller expected another key
  stranger: the caller's key is not in this node's roster, for example because it was replaced, or a stranger sent a message that only members may send
  mailboxFull: too many inputs wait at the receiver
  malformed: the bytes or fields do not have the required form
  noCarrier: no carrier joins the two machines
  notSealed: a kind of message that must be sealed came in the clear
  pieceForged: a carried piece is not signed by its sender
  pieceLost pieceRepeated: a carried piece had to be sent again, or arrived twice
  pieceMalformed pieceStray: a carried piece cannot be read, or belongs to no link of this machine
  proxyUnreachable proxyRefused proxyTimeout proxyMalformed: the SOCKS5 proxy cannot be reached, refuses, is silent, or answers nonsense
  queueFull: too many messages wait for this peer
  reservedKey: the key of a record is `__proto__`
  schema: the message does not fit the schema of its kind
  slow: a request did not arrive in time
  tooLarge: a message, record, input or transaction exceeds its limit
  tooLargeForDatagram: the message exceeds the network's MTU
  tooManyRecords: the node would have more than 1,048,576 records
  unknownKind unknownProtocol: the receiver does not know this kind of message, or its protocol
  unknownPeer: the node does not know this peer
  version: the two nodes speak different versions of the protocol
Vaults and sessions:
  badKey: a key has the wrong length, or gives no shared secret
  badSlot slotUsed: the slot of a signed statement is invalid, or another statement was signed for it
  entryTooLarge vaultFull: an entry or the whole vault would exceed [its limit](topics/vault.md#limits)
  laterFormat: a later Orrery wrote the stored data
  nonceExhausted: the session's key has used all its nonces
  notAuthentic: the bytes were altered, or sealed with another key
  oneWay: this end of a one-way session cannot do that
  outOfTurn: a message of the handshake came at the wrong step
  reflected: the peer presented the node's own key
  replayed: this message or packet was seen before
  scenarioIdentity: a deployed node was to use a key that follows from its name
  unknownContent unknownSession: the vault has no such private content, or no such session
  wrongKey: the peer's key is not the pinned one
Raft:
  conflictsWithDecided: the entries contradict a committed one
  foreignMember: the sender is no member
  malformedCrashVector malformedEntries: the members' incarnations are malformed, or the entries are not consecutive
  requestTooLarge: the request does not fit into a log entry
  secondLeader: another node leads this term
Invitations and trainings:
  alreadyAnswered: the owner has answered for this training
  alreadyJoining: a join is under way
  badList badRoster: the changed list of trainings, or roster, would be invalid
  catchingUp: a [restored registrar](invitations.md#restoring-the-registrar) has yet to hear from some members
  diskFailed notStored: the change could not be saved
  fixedRole: this role cannot gain or lose nodes
  invitation: the invitation is unknown or no longer valid
  invitationSpent: the invitation was used before
  needsCarrier: the node cannot be invited with this network's carrier; the message says why
  needsForce: the training stops only with `--force`
  hasSpareKeys keyUsed: the roster has other [spare keys](topics/recovery.md#the-registrars-key) already, or one of those given is not new
  noSpareKeys otherRecoveryKey: the roster has no spare key left, or its spare keys belong to another recovery key
  nodeNeeded: the network cannot go on without the node that was to be removed
  noInvitation: the node has no invitation of this network
  noSuchFile noSuchTraining: there is no such result, or no such training
  notJoined: the node has not joined, or its join did not end; repeat it
  notRegistrar: only the registrar does this
  rosterBehind rosterUnsaved: the node must first get, or save, a newer roster
  rosterFull: the roster has reached [its limit](../operate/joining.md#limits)
  tooMany: the list of trainings is full
  trainingEnded: the training has ended
Federated rounds:
  conflictingUpdate duplicateUpdate: the worker sent a second update for the round, a different one or the same
  emptyUpdate overweightUpdate: the update claims no samples, or more than the worker has
  foreignApplicant foreignClaim foreignDeviceReport foreignExchange foreignHeartbeat foreignStop foreignUpdate: the sender lacks the role or the membership for this message
  futureClaim futureUpdate: it is for a round that has not begun
  latePart lateUpdate: it came after its round
  misshapenUpdate oversizedUpdate unfitUpdate: the update does not have the model's size
  otherModel: the masked sum was begun for another model
  tooManyPeers: the bootstrap node's list is full
  unaskedUpdates: a member sent updates that were not asked for
  unknownShare: the aggregator does not know the worker's share of the data yet
  unprovenEquivocation: the evidence does not show two conflicting signatures
  unselectedUpdate: the worker was not selected for this round
Personal data:
  damagedBudget foreignBudget missingBudget: a budget is damaged, another person's, or absent, so nothing is released
  damagedRows: the stored rows cannot be decrypted
  deleted noRows: the worker has no personal data left, or no rows that it may use
  expired notYetValid revoked: the consent has ended, has not begun, or was revoked
  invalidConsent: the manifest is invalid, or another person's
  otherUse: the consent is for another purpose, product or sponsor
  signedBefore: this consent may not replace the signed one that the node has
  spentBudget: the privacy budget cannot pay another round
FedBuff:
  badCount: the update's count of samples is out of bounds
  badValues wrongLength: the update has values that are not allowed, or not the model's size
  futureVersion wrongVersion: the update names a version that does not exist yet, or that the worker was not given
  notAssigned notAWorker: the sender was not given this work, or is no worker
  secondInBuffer: the buffer has an update of this worker, and takes only one
  tooStale: the update is staler than `stalenessMax`
Swarms:
  checkpointNotCut shareNotSaved: the peer could not compute, or save, its share of a checkpoint
  unreadableShare: a later release wrote the record of a share, which therefore stays as it is
  damagedShare forgedShare wrongShareLength: a share is damaged on the disk, or does not fit its manifest
  gossipNotNeighbour groupPeerUnknown notAHolder notAPeer: the sender is no neighbour, peer or holder
  groupInvalid groupRedirectionInvalid: a leader's list of members, or its redirection, breaks the rules
  stateOfWrongLength stateUnasked: a state does not fit the model, or was not asked for
  tooFew: a leader has too few peers for a group
  tooFewParts tooFewSketches: too few members answered for the rule, or for the cross-check
  tooManyEarlyParts tooManyEvaluations tooManyShareRequests: the peer has as many of these as it takes
  unvouchedCheckpoint: too few peers vouch for the checkpoint
Flower:
  lateReply: the SuperLink no longer waits for this reply
  messageUnavailable replyUnavailable: the message has expired or has no receiver, or its reply has expired
  nodeUnavailable: the SuperNode is offline
Inference:
  alreadySettled receiptExpired: the ledger has paid this receipt, or no longer remembers serial numbers that old
  badSpan spanExceedsMemory: a server announces layers that do not exist, or that exceed its memory
  badStep: the step is malformed, or does not fit its session
  badToken contextTooLong: the prompt has a token outside the vocabulary, or the request exceeds the context
  belowFee: the receipt is worth less than its fee
  failed full: the server's computation failed, or it has no room for the step
  forgedSignature: a receipt's signature does not hold
  inflatedReceipt: the receipt claims more work or pay than is due
  malformedResult: a server's result has the wrong size
  noCredit: too much of this client's work is [unsigned or unpaid](systems/inference.md#credit-and-settlement)
  notALayerServer unknownServer: the node is no known layer server
  notHeld weightsNotHeld: the server does not hold these layers or weights
  otherClient otherServer otherShare otherWork: the receipt names another party or other work
  otherModel: the step is for another model
  replayedReceipt unknownWork: no open work belongs to the receipt
  selfPayment: payer and payee are one account
  tooManyServers: the model has as many servers as it may
  unknownRequest unknownSession: the client or the server does not know the request, as after a restart
  weightsAskedTooOften weightsUnwanted: a peer fetches more than twice the model, or sends a piece of the wrong size
Transactions:
  alreadyContributed tooManyContributions: the account has an open contribution to this job, or to too many
  alreadyProposing tooManyProposals: the account has an active proposal, or too many are open
  alreadyRegistered keyTaken: the account (under rules 1 of the ledger), or the vote key, has registered before
  alreadySlashed tombstoned: the validator was slashed for a double vote, and is barred for good
  alreadyVoted votingClosed: the account has voted, or the vote has ended
  belowThreshold noVotingStake: the account had too little stake to propose, or none to vote
  blockFull: this block takes no more of this action; send it again
  candidatesFull: all places for candidates are taken
  deadlineCrowded deadlinePassed deadlineTooFar: too many jobs end at that height, or it is past, or too far ahead
  duplicate: the validator has this transaction or proposal already, which is normal when a peer repeats one
  duplicateContributor duplicateMember duplicateParameter duplicateSigner: a list names one of these twice
  evidenceExpired malformedBallot noConflict notInEpoch unknownKey: evidence of a double vote is too old or malformed, shows no conflict, or names no validator of that epoch
  feeTooLow: the fee is below `minimumFee`; raise `--fee`, or leave it out
  feeUnaffordable insufficientFunds: the balance does not cover the fee, or the amount
  fixedParameter outOfRange unknownParameter: governance cannot change this parameter, or not to this value
  insufficientStake stakeTooSmall: the account has less stake than it withdraws, or than a candidate needs
  jobEnded: the job is no longer open
  mempoolFull tooManyPending: the validator holds too many waiting transactions, in all or of this sender
  noChanges noContributors: the proposal changes nothing, or the round accepts no contributor
  nonceAhead nonceTooFar: earlier nonces of the account are unused; more than 63 of them for the second code
  nonceUsed: another transaction took this nonce
  notCouncillor tooFewApprovals wrongCouncilNonce: a council's order has a foreign signer, too few signers, or another nonce than the next
  notJailed stillJailed: the validator is not jailed, or may not return yet
  chainPaused: the council has paused the chain, so blocks carry only its orders; send the transaction after the pause
  pauseNotAllowed: the genesis lacks `ledger.council.mayPause`
  alreadyPaused notPaused: the order would pause a paused chain, or resume a running one
  notQueued: the proposal does not wait in the timelock
  notRegistered: the account has registered no validator
  notSponsor: only the job's sponsor may do this
  overflow zeroAmount: an amount would exceed 256 bits, or is zero
  staleNonce: the account has used this nonce, perhaps for this very transaction
  roomUnpaid: the fee does not cover the price of room in a large state; raise `--fee`
  stateFull: the ledger's state has no room for a new entry
  tooManyUnbondings: the account has 16 unbonding amounts
  underpriced: a replacement must pay a tenth more than the waiting transaction
  unknownAccount unknownContribution unknownJob unknownProposal: the ledger has no such entry
  unreachableThreshold: the council's threshold is below 1, or above its size
  wrongBase wrongRound: it is not for the job's current model, or round
  wrongKeyLength: the vote key does not fit the chain's kind of signatures
Validators and light clients:
  afterEndOfEpoch: a new block is proposed after the epoch's last one
  badCertificate badHandover badSnapshot: the votes, the next validator set or the state do not fit the header
  badEvidence: a model or its evidence is not what the ledger records for the round
  blockTooLarge: the block's transactions exceed its limit
  chainNotOpen: the validator has not loaded its chain yet
  conflictsWithFinalBlock parentBeforeFinalBlock: the block does not extend the last final one
  doubleVote: the signer has cast a conflicting vote
  genesisLacksKey notOwnKey: the genesis has no key of this name, or the node may not sign for it
  laterActions: the block has actions that this version of the operation cannot show
  malformedBlob malformedVote: a blob or a vote does not have the required form
  muted: the sender is ignored for a while after a forgery
  noFinalBlock notFinal pruned: no block is final yet, this one is not, or it is no longer kept
  notAChain: the blocks are not each other's parents
  notAhead otherChain untrustedCheckpoint: a checkpoint is not newer, is of another chain, or does not come from `checkpointFrom`
  notAskedFor: the node did not ask for this answer
  notAValidator notContributor notTheLeader notTheSigner: the sender lacks this standing
  notCurrentModel unknownModel: the weights are not the job's current ones, or the sponsor does not hold them
  notOnThisChain: this chain's rules do not have the operation
  otherEpoch outdated tooFarAhead wrongEpoch: it belongs to an epoch or view in which the node is not
  recordsOfAnotherChain recordsOfAnotherVersion: the node's folder is of another chain or format
  tooManyFollowers: the validator serves as many light clients as it can
  wrongBody wrongHeader wrongHeight wrongNext wrongParent wrongPause wrongState wrongView: this part of a block is not what it must be
  wrongSizeUpdate: the update does not have the model's size
Market:
  alreadyMember notMember notWorker banned: the account is a member already, is none, is no worker, or is banned
  alreadyReviewed: this party has approved or disputed the lease
  baseFeeTooHigh: the base fee is above the sponsor's limit
  beaconOpen dutiesOpen stillBonded: the member must first reveal its secret, end its duties, or wait for its stake
  chainUnavailable timedOut: the chain did not answer in time
  consentExists unknownConsent: the ledger has this consent already, or lacks it
  consentExpired consentRevoked consentForOtherUse: the job's consent has ended, was revoked, or is for other data or another sponsor
  escrowSpent: the escrow cannot pay another lease
  jobTooLarge stepTooLarge: the job, or one step, needs more gas than the market allows
  marketFull rosterFull tooManyJobs: the market has no place for a further job or member, or the sponsor has too many jobs
  marketplaceRestarted: the role `marketplace` cannot be restarted
  needsNewerRules noDataLeases noMarket workEarnsNoTurns: the chain's genesis lacks the rules for this call
  noChallengeYet: no audit has been drawn for the lease
  noProvider tooFewAuditors tooSlow: no provider could take the job, too few auditors are active, or all providers are too slow
  noSeat notCommitted secretRepeated: the auditor has no open seat in the beacon, reveals another secret than it committed to, or commits to the same again
  noTicket staleTicket weakTicket: a joining worker's proof of work is missing, too old or too weak
  notFunded noWorker: the job expired without funds, or without a worker
  notOnTurn wrongMove wrongPart: in a dispute, another party, move or part of the witness is next
  notOverdue: the deadline has not passed
  notSubject: only the subject of a consent may grant or revoke it
  priceTooLow: the pay does not cover the provider's cost
  resultLost: a piece is settled, and its result is no longer available
  rewardTooLow: each step must pay at least one token; raise `--reward`
  scenarioFirst: the requester first posts all of `market.jobs`
  stakeTooLow wrongSettings: the member's stake or settings do not fit its role
  stepGasTooLow: the job declares less gas than reading a step's inputs costs
  tooManyBatches witnessTooLarge: the job's batches, or a dispute's witness, exceed their limit
  unknownName: the receiver is neither a known name nor an account
  unknownSegment: the lease has no such segment
  wrongCheckpoints wrongPlant: the checkpoints do not fit the lease, or do not first differ at the planted error
  wrongJobNumber wrongJobState wrongLease: the call does not fit the sponsor's next number, the job's status or its current lease
Data leases:
  ambiguousProduct repeatedProduct unknownProduct: a name fits several products, is given twice, or fits none
  artifactOfEarlierRound artifactOfOtherLease unrecordedArtifact wrongArtifact: the artifact is not the one of this lease and round
  badRows badShape otherShape: the rows or their shape are invalid, or the shape differs from that of the stored rows
  consentWithoutRows rowsWithoutConsent: a person has only one of the two
  epsilonTooLarge tooFewRounds: the terms are outside the offer's `epsilonMax` or `roundsMin`, which is 5 by default
  otherSite: a consent is signed for another node
  noPersonColumn: the rows lack the column that names the person
  forbiddenColumns tooFewPersons: the owner's policy does not allow the product
  invalidArtifact: the artifact is altered, or contradicts itself
  leaseEnded wrongLeaseState roundDisputed: the lease has ended, is in another phase, or its round is disputed
  madeUpConsents: made-up persons are only for simulations
  masksRequired: the owner's policy requires masks, which no lease has, and does not set `leaseMasks` to `optional`
  notAwaited: no single lease of that name waits for approval
  noModel unknownFile unknownLease: the node has no such model, file or lease
  noPrice: a new product needs a price
  noProductLeft: every product of a joint lease was left out
  notAsked notServed: the auditor did not ask this node for files, or has none for it
  notConfirmed ownerSilent: the lease expired while it waited for the requester, or for the owner
  notOwner notRequester: only that party of the lease may do this
  otherManifests otherModel otherTerms termsNotFollowed: consents, model, terms or artifact differ from what the ledger records
  ownerNotStaked: the owner lacks its stake
  personalStart: the first weights have learned from personal rows, so the model would not be private, and `requirePrivate` is not false
  priceChanged priceTooHigh: the product's price is another one, or above the requester's limit
  productBusy tooManyLeases tooManyPersons tooManyProducts: a [limit](topics/data-leases.md#limits) of the product, the requester or the owner is reached
  restored: a restored owner enrols no person
  starting: the owner has not read its products yet; try again
  tooLate unfitPart: an owner's model came too late for a joint round, or does not fit it
  tooManyDisputes: the requester cancelled the lease after three disputes
  wrongNumber: the number is not that of the requester's next lease
Peers:
  addressFull addressRate identityRate messageRate tooManyConnections tooManyHandshakes: the caller exceeds one of `sessions.limits`
  afterNeedsChat unknownIndex: the input `after` needs a chat, and an index that exists
  badAddress staleProof: an announced address is malformed, or its proof is not current
  badMembers: the change of members is not allowed
  badOpening badPrekeys: a chat's key agreement failed
  badText textTooLong: the text is invalid, or has more than 4,096 bytes
  banned keyBanned: the address, or the key, is banned
  chatClosed notJoined unknownChat: the chat is closed, was not joined, or is unknown
  damagedIdentity noIdentity damagedRecord: the peer's key is damaged or missing, or a record is damaged
  duplicateTag emptyTag missingMac missingTag trailingBytes truncated unorderedTag wrongLength: a UEPS packet is malformed in this way
  handshakeTimeout noHandshake noSession: the handshake took too long, or the message belongs to no handshake or session
  keyHasAnotherName nameTaken ownKey: a new contact's key or name is in use, or the key is the peer's own
  keyRequired noAddress notFound: the peer to dial has no known key or address, or no seed knows it
  notAccepted notAllowed refusedByPeer: the owner has not accepted the caller, or this or the other peer refuses it
  notASeed: this peer is no seed
  otherHandshake otherVersion wrongMode: the two ends differ in handshake, version or mode of encryption
  tooManyChats tooManyContacts tooManyEarly tooManyUnread tooManyUnsent: the peer holds as many chats, contacts or waiting messages as it may
  unauthorizedRequest unexpectedReply: the sender may not ask for this work, or answers no open request
Tunnels:
  alreadyStarted notStarted: the end has its keys already, or not yet
  badAcknowledgement badFlow flowOverflow gapInSession: the other end broke the session's numbering or flow control
  bufferFull: the send buffer is full; wait for `writable`
  closedByPeer noAnswer: the other end closed the link, or did not answer
  flowEnded sessionEnded streamClosed unknownFlow notOpen: the flow, session, stream or connection is not open
  forgedTicket: the ticket's proof does not hold; compare keys and clocks
  malformedRecord unexpectedRecord: a record cannot be read, or does not fit the link's phase
  malformedTicket unknownTicketKey: the ticket has the wrong form, or is for another key
  replayedTicket replayWindowFull tooManyTickets: the ticket was used, the server remembers no more, or a network presents them too fast
  tooManyFlows tooManyStreams: the limit `flowsMax`, or `streamsMax`, is reached
  oneRoute noSecondRoute lowBattery: the reason why a [redundant tunnel](systems/tunnels.md#redundancy) sends on only one route
Carriers of tunnels:
  bad-options: the route's settings are invalid
  bad-ticket no-ticket unknown-session: a request has no valid ticket or session, and sees the decoy site
  captive-portal: something else answered in the server's place
  idle lost: the pipe was silent for too long, or broke
  refused: the decoy answered; the ticket or path is wrong, or the server is full
  timed-out unreachable: the dial took too long, or reached no server
  too-large too-slow: a request exceeds its size or its time
  too-many-attempts too-many-connections too-many-sessions: a [limit](systems/tunnels.md#limits-of-a-route) of the server is reached
  wrong-certificate: the server's certificate is not trusted for this host
Mixnet:
  badAnnouncement notTheDirectory: a node announces another's key, or a list of keys does not come from the directory
  badCommands badVersion: the header's routing commands are malformed, or it has another version
  badLength: a packet, reply block or payload does not have the size of this geometry
  badLetter badNextHop: the packet ends at a node for which it cannot be meant, or names an impossible next hop
  badMac badPayload: the header or the payload was altered, or made for another key
  badReplyBlock spentReplyBlock: the reply block begins at no mix of the first layer, or was used
  delayTooLong: the packet asks for a longer delay than a mix allows
  inboxFull mixFull outboxFull: this queue is full
  messageExpired: the message is too old to be told from a repeated one
  noRoute unknownReceiver: the client knows no keys for a route, or no such receiver
  notCarrying: a piece reached a client that carries no other node
  tagNotSaved: the mix could not save the replay tag, and dropped the packet
  tagsFull: the key has seen `tagsMax` packets, and takes no more
Mesh:
  badFilter badFragment badHeader badPadding badReceipt badTtl truncated: this part of a packet is malformed
  compressed unknownType unknownVersion: phones do not read such packets
  diskTooSlow piecesUnread: too many messages wait for the disk, or pieces for their passenger
  expired fromTheFuture: the message is too old, or dated ahead; compare the clocks
  formerCard notVouched unsigned: a key card is outdated, is not vouched for by the roster, or has no signature
  laneFull poolFull senderQuota tooManyAssemblies tooManyPosts tooManyRelays: one of the phone's [stores](systems/mesh.md#bounds-and-the-interface-of-a-radio) is full
  notANeighbour wrongSender: the packet comes from no neighbour, or names no known sender
  tooLong: the piece exceeds its limit
  unknownKey: the phone lacks the recipient's key; send again once it has been connected
