"""The types and requests of Node API v1. `npm run freeze` generates this file from schemas/node-api.v1.json."""

from typing import Any, Dict, List, Literal, Optional, TypedDict, Union

from .connection import Connection


class Check(TypedDict):
    name: str
    passes: bool
    #: A human-readable result.
    words: str


class Health(TypedDict):
    checks: List[Check]


class _Status(TypedDict, total=False):
    #: Names the code: the same for all nodes unless an upgrade is under way.
    code: str
    #: The version of Orrery. Nodes of 0.1.0 leave it out.
    orrery: str
    #: For whom it has waited for five seconds or more. The wording may change.
    waiting: str
    #: The numerics tag of this node, if it trains through WebGPU.
    numerics: str
    #: With `numerics`: its device, or why it has none now.
    trainsOn: str


class Status(_Status):
    #: The node of the scenario, such as worker-03.
    node: str
    role: str
    scenario: str
    #: Names the network, by its scenario and roster: the same for all of its nodes.
    run: str
    #: A node that is started on demand is idle until it is asked to start.
    phase: Literal["starting", "living", "resting", "ended"]
    #: The number of its life, from 0.
    life: Optional[int]
    #: The states in which its chart is.
    states: List[str]
    #: The newest round that it takes part in or follows.
    round: Optional[int]
    peersConnected: int
    #: Inputs that wait for it.
    mailbox: int
    #: When it handled its last input (ISO 8601).
    lastStep: Optional[str]
    #: Where other nodes reach it.
    addresses: List[str]
    #: Whether peers can dial it there; null before one has tried.
    reachable: Optional[bool]


class PeersPeersItem(TypedDict):
    id: str
    connected: bool
    #: Whether a connection to it leads through a relay.
    relayed: bool


class Peers(TypedDict):
    peers: List[PeersPeersItem]


class _Training(TypedDict, total=False):
    #: Further figures of the result, by name.
    metrics: Dict[str, float]


class Training(_Training):
    #: As far as this node has heard.
    phase: Literal["unknown", "running", "finished", "stopped"]
    round: Optional[int]
    #: Of the last model that it evaluated or was told of, from 0 to 1.
    accuracy: Optional[float]


class _ChainStatusResult(TypedDict, total=False):
    mayBeNew: bool
    pausedBlocks: int
    isPaused: bool


class ChainStatusResult(_ChainStatusResult):
    node: str
    chain: str
    signatures: Literal["ed25519", "bls"]
    standing: Literal["greeting", "syncing", "expired", "suspended", "following", "voting", "halted"]
    height: int
    digest: str
    epoch: int
    view: int
    leader: str
    validators: int
    oldestBlock: Optional[int]
    mempool: int


class _Header(TypedDict, total=False):
    pausedBlocks: int
    isPaused: bool


class Header(_Header):
    height: int
    epoch: int
    view: int
    parent: str
    body: str
    state: str
    next: Optional[str]


class TransactionActionTransfer(TypedDict):
    type: Literal["transfer"]
    to: str
    amount: Union[int, bytes]


class TransactionActionStake(TypedDict):
    type: Literal["stake"]
    amount: Union[int, bytes]


class TransactionActionUnstake(TypedDict):
    type: Literal["unstake"]
    amount: Union[int, bytes]


class TransactionActionRegister(TypedDict):
    type: Literal["register"]
    node: str
    key: str
    possession: bytes


class TransactionActionUnjail(TypedDict):
    type: Literal["unjail"]


class TransactionActionProposeChangesItem(TypedDict):
    parameter: str
    value: Union[int, bytes]


class TransactionActionPropose(TypedDict):
    type: Literal["propose"]
    title: str
    changes: List[TransactionActionProposeChangesItem]


class TransactionActionVote(TypedDict):
    type: Literal["vote"]
    proposal: str
    choice: Literal["for", "against", "abstain"]


class TransactionActionCouncilOrderCancel(TypedDict):
    type: Literal["cancel"]
    proposal: str


class TransactionActionCouncilOrderScheduleChangesItem(TypedDict):
    parameter: str
    value: Union[int, bytes]


class TransactionActionCouncilOrderSchedule(TypedDict):
    type: Literal["schedule"]
    title: str
    changes: List[TransactionActionCouncilOrderScheduleChangesItem]


class TransactionActionCouncilOrderSetMembers(TypedDict):
    type: Literal["set-members"]
    members: List[str]
    threshold: int


class TransactionActionCouncilApprovalsItem(TypedDict):
    signer: str
    signature: bytes


class TransactionActionCouncil(TypedDict):
    type: Literal["council"]
    nonce: int
    order: Union[
        TransactionActionCouncilOrderCancel,
        TransactionActionCouncilOrderSchedule,
        TransactionActionCouncilOrderSetMembers,
    ]
    approvals: List[TransactionActionCouncilApprovalsItem]


class TransactionActionPostJob(TypedDict):
    type: Literal["post-job"]
    model: str
    rounds: int
    reward: Union[int, bytes]
    deadline: int


class TransactionActionContribute(TypedDict):
    type: Literal["contribute"]
    job: str
    round: int
    base: str
    update: str
    samples: int


class TransactionActionCloseRound(TypedDict):
    type: Literal["close-round"]
    job: str
    round: int
    model: str
    accepted: List[str]


TransactionActionSettleReceiptReceipt = TypedDict("TransactionActionSettleReceiptReceipt", {
    "client": str,
    "server": str,
    "session": str,
    "from": int,
    "to": int,
    "model": str,
    "serial": int,
    "first": int,
    "end": int,
    "positions": int,
    "units": int,
    "amount": int,
    "inputs": str,
    "outputs": str,
})


class TransactionActionSettleReceipt(TypedDict):
    type: Literal["settle-receipt"]
    payer: str
    receipt: TransactionActionSettleReceiptReceipt
    countersignature: bytes


TransactionActionMarketCallGrantConsentManifestRetention = TypedDict("TransactionActionMarketCallGrantConsentManifestRetention", {
    "from": str,
    "until": str,
})


class TransactionActionMarketCallGrantConsentManifestRevocation(TypedDict):
    at: str


class TransactionActionMarketCallGrantConsentManifest(TypedDict):
    schema: Literal["urn:orrery:schema:consent:1"]
    subject: str
    dataProduct: str
    purpose: str
    retention: TransactionActionMarketCallGrantConsentManifestRetention
    revocation: Optional[TransactionActionMarketCallGrantConsentManifestRevocation]
    hash: str


class TransactionActionMarketCallGrantConsent(TypedDict):
    type: Literal["grant-consent"]
    manifest: TransactionActionMarketCallGrantConsentManifest
    data: str
    sponsor: str
    until: int


class TransactionActionMarketCallRevokeConsent(TypedDict):
    type: Literal["revoke-consent"]
    consent: str


class TransactionActionMarketCallJoinTicket(TypedDict):
    seed: str
    nonce: int


class TransactionActionMarketCallJoin(TypedDict):
    type: Literal["join"]
    role: Literal["worker", "auditor"]
    node: str
    stake: Union[int, bytes]
    slots: int
    priceMin: Union[int, bytes]
    commitment: Optional[str]
    ticket: Optional[TransactionActionMarketCallJoinTicket]


class TransactionActionMarketCallUpdate(TypedDict):
    type: Literal["update"]
    stake: Union[int, bytes]
    slots: int
    priceMin: Union[int, bytes]
    commitment: Optional[str]


class TransactionActionMarketCallLeave(TypedDict):
    type: Literal["leave"]


class TransactionActionMarketCallWithdraw(TypedDict):
    type: Literal["withdraw"]


class TransactionActionMarketCallDraftTerms(TypedDict):
    contract: str
    data: str
    batches: int
    stepGas: int


class TransactionActionMarketCallDraft(TypedDict):
    type: Literal["draft"]
    number: int
    node: str
    artifact: str
    consent: str
    purpose: str
    steps: int
    terms: TransactionActionMarketCallDraftTerms
    reward: Union[int, bytes]
    speedMin: int
    expiresAt: int


class TransactionActionMarketCallFund(TypedDict):
    type: Literal["fund"]
    job: str
    baseFeeMax: Union[int, bytes]


class TransactionActionMarketCallCancel(TypedDict):
    type: Literal["cancel"]
    job: str


class TransactionActionMarketCallAccept(TypedDict):
    type: Literal["accept"]
    job: str
    offer: int


class TransactionActionMarketCallDecline(TypedDict):
    type: Literal["decline"]
    job: str
    offer: int


class TransactionActionMarketCallCommit(TypedDict):
    type: Literal["commit"]
    job: str
    lease: int
    root: str


class TransactionActionMarketCallBeacon(TypedDict):
    type: Literal["beacon"]
    round: int
    secret: str
    next: str


class TransactionActionMarketCallRevealResult(TypedDict):
    digest: str
    proof: List[bytes]


class TransactionActionMarketCallRevealEndsItemBefore(TypedDict):
    digest: str
    proof: List[bytes]


class TransactionActionMarketCallRevealEndsItemAfter(TypedDict):
    digest: str
    proof: List[bytes]


class TransactionActionMarketCallRevealEndsItem(TypedDict):
    before: TransactionActionMarketCallRevealEndsItemBefore
    after: TransactionActionMarketCallRevealEndsItemAfter


class TransactionActionMarketCallRevealHidden(TypedDict):
    root: str
    secret: str


class _TransactionActionMarketCallReveal(TypedDict, total=False):
    hidden: TransactionActionMarketCallRevealHidden


class TransactionActionMarketCallReveal(_TransactionActionMarketCallReveal):
    type: Literal["reveal"]
    job: str
    lease: int
    result: TransactionActionMarketCallRevealResult
    ends: List[TransactionActionMarketCallRevealEndsItem]


class TransactionActionMarketCallAttest(TypedDict):
    type: Literal["attest"]
    job: str
    lease: int
    finding: Literal["sound", "unavailable"]


class TransactionActionMarketCallApprove(TypedDict):
    type: Literal["approve"]
    job: str
    lease: int


class TransactionActionMarketCallDispute(TypedDict):
    type: Literal["dispute"]
    job: str
    lease: int
    about: Union[int, Literal["lease", "delivery"]]


class TransactionActionMarketCallSplit(TypedDict):
    type: Literal["split"]
    job: str
    move: int
    middle: str


class TransactionActionMarketCallChoose(TypedDict):
    type: Literal["choose"]
    job: str
    move: int
    half: Literal["first", "second"]


class TransactionActionMarketCallWitness(TypedDict):
    type: Literal["witness"]
    job: str
    move: int
    part: int
    chunks: List[bytes]
    isLast: bool


class TransactionActionMarketCallClaim(TypedDict):
    type: Literal["claim"]
    job: str


class TransactionActionMarket(TypedDict):
    type: Literal["market"]
    call: Union[
        TransactionActionMarketCallGrantConsent,
        TransactionActionMarketCallRevokeConsent,
        TransactionActionMarketCallJoin,
        TransactionActionMarketCallUpdate,
        TransactionActionMarketCallLeave,
        TransactionActionMarketCallWithdraw,
        TransactionActionMarketCallDraft,
        TransactionActionMarketCallFund,
        TransactionActionMarketCallCancel,
        TransactionActionMarketCallAccept,
        TransactionActionMarketCallDecline,
        TransactionActionMarketCallCommit,
        TransactionActionMarketCallBeacon,
        TransactionActionMarketCallReveal,
        TransactionActionMarketCallAttest,
        TransactionActionMarketCallApprove,
        TransactionActionMarketCallDispute,
        TransactionActionMarketCallSplit,
        TransactionActionMarketCallChoose,
        TransactionActionMarketCallWitness,
        TransactionActionMarketCallClaim,
    ]


Transaction = TypedDict("Transaction", {
    "from": str,
    "nonce": int,
    "fee": Union[int, bytes],
    "action": Union[
        TransactionActionTransfer,
        TransactionActionStake,
        TransactionActionUnstake,
        TransactionActionRegister,
        TransactionActionUnjail,
        TransactionActionPropose,
        TransactionActionVote,
        TransactionActionCouncil,
        TransactionActionPostJob,
        TransactionActionContribute,
        TransactionActionCloseRound,
        TransactionActionSettleReceipt,
        TransactionActionMarket,
    ],
    "signature": bytes,
})


class BlockEvidenceItemFirstBallot(TypedDict):
    vote: Literal["notarize", "nullify", "finalize"]
    epoch: int
    view: int
    parent: int
    digest: str


class BlockEvidenceItemFirst(TypedDict):
    ballot: BlockEvidenceItemFirstBallot
    signature: bytes


class BlockEvidenceItemSecondBallot(TypedDict):
    vote: Literal["notarize", "nullify", "finalize"]
    epoch: int
    view: int
    parent: int
    digest: str


class BlockEvidenceItemSecond(TypedDict):
    ballot: BlockEvidenceItemSecondBallot
    signature: bytes


class BlockEvidenceItem(TypedDict):
    key: str
    first: BlockEvidenceItemFirst
    second: BlockEvidenceItemSecond


class Block(TypedDict):
    header: Header
    transactions: List[Transaction]
    evidence: List[BlockEvidenceItem]


class CertificateBallot(TypedDict):
    vote: Literal["notarize", "nullify", "finalize"]
    epoch: int
    view: int
    parent: int
    digest: str


class Certificate(TypedDict):
    ballot: CertificateBallot
    signers: bytes
    signatures: List[bytes]


class ChainBlockResult(TypedDict):
    block: Block
    certificate: Optional[Certificate]


AnyTransaction = TypedDict("AnyTransaction", {
    "from": str,
    "nonce": int,
    "fee": Union[int, bytes],
    "action": Any,
    "signature": bytes,
})


class AnyBlockEvidenceItemFirstBallot(TypedDict):
    vote: Literal["notarize", "nullify", "finalize"]
    epoch: int
    view: int
    parent: int
    digest: str


class AnyBlockEvidenceItemFirst(TypedDict):
    ballot: AnyBlockEvidenceItemFirstBallot
    signature: bytes


class AnyBlockEvidenceItemSecondBallot(TypedDict):
    vote: Literal["notarize", "nullify", "finalize"]
    epoch: int
    view: int
    parent: int
    digest: str


class AnyBlockEvidenceItemSecond(TypedDict):
    ballot: AnyBlockEvidenceItemSecondBallot
    signature: bytes


class AnyBlockEvidenceItem(TypedDict):
    key: str
    first: AnyBlockEvidenceItemFirst
    second: AnyBlockEvidenceItemSecond


class AnyBlock(TypedDict):
    header: Header
    transactions: List[AnyTransaction]
    evidence: List[AnyBlockEvidenceItem]


class ChainAnyBlockResult(TypedDict):
    block: AnyBlock
    certificate: Optional[Certificate]


class ChainProveResultProofOther(TypedDict):
    path: bytes
    value: bytes


class ChainProveResultProof(TypedDict):
    siblings: List[Optional[bytes]]
    other: Optional[ChainProveResultProofOther]


class ChainProveResult(TypedDict):
    header: Header
    certificate: Certificate
    key: str
    value: Any
    proof: ChainProveResultProof


class ChainEntriesResultEntriesItem(TypedDict):
    key: str
    value: Any


class ChainEntriesResult(TypedDict):
    header: Header
    certificate: Certificate
    start: str
    entries: List[ChainEntriesResultEntriesItem]
    siblings: List[Optional[bytes]]


class ValidatorSetMembersItem(TypedDict):
    account: str
    node: str
    key: str
    power: int


class _ValidatorSet(TypedDict, total=False):
    turns: List[int]


class ValidatorSet(_ValidatorSet):
    epoch: int
    members: List[ValidatorSetMembersItem]
    leaders: List[int]


class Head(TypedDict):
    header: Header
    certificate: Certificate
    next: Optional[ValidatorSet]


class _Checkpoint(TypedDict, total=False):
    pausedBlocks: int
    isPaused: bool


class Checkpoint(_Checkpoint):
    chain: str
    height: int
    digest: str
    set: ValidatorSet


class ChainSubmitResult(TypedDict):
    id: str


class TransactionInputActionCouncilOrderPause(TypedDict):
    type: Literal["pause"]


class TransactionInputActionCouncilOrderResume(TypedDict):
    type: Literal["resume"]


class TransactionInputActionCouncil(TypedDict):
    type: Literal["council"]
    nonce: int
    order: Union[
        TransactionActionCouncilOrderCancel,
        TransactionActionCouncilOrderSchedule,
        TransactionActionCouncilOrderSetMembers,
        TransactionInputActionCouncilOrderPause,
        TransactionInputActionCouncilOrderResume,
    ]
    approvals: List[TransactionActionCouncilApprovalsItem]


class TransactionInputActionMarketCallJoin(TypedDict):
    type: Literal["join"]
    role: Literal["owner"]
    node: str
    stake: Union[int, bytes]
    slots: int
    priceMin: Union[int, bytes]
    commitment: Optional[str]
    ticket: Optional[TransactionActionMarketCallJoinTicket]


class TransactionInputActionMarketCallCredit(TypedDict):
    type: Literal["credit"]
    validator: str


class TransactionInputActionMarketCallShow(TypedDict):
    type: Literal["show"]
    job: str
    lease: int
    checkpoints: List[str]


class TransactionInputActionMarketCallSeal(TypedDict):
    type: Literal["seal"]
    job: str
    lease: int
    seal: str


class TransactionInputActionMarketCallUnseal(TypedDict):
    type: Literal["unseal"]
    job: str
    lease: int
    root: Optional[str]
    secret: str


class TransactionInputActionMarketCallOfferProductShape(TypedDict):
    persons: int
    rows: int
    inputs: List[int]
    classes: int


class TransactionInputActionMarketCallOfferProduct(TypedDict):
    type: Literal["offer-product"]
    name: str
    node: str
    purpose: str
    price: Union[int, bytes]
    epsilonMaxMilli: int
    roundsMin: int
    about: str
    turnBlocks: int
    manifests: str
    shape: TransactionInputActionMarketCallOfferProductShape


class TransactionInputActionMarketCallWithdrawProduct(TypedDict):
    type: Literal["withdraw-product"]
    product: str


class TransactionInputActionMarketCallLeaseData(TypedDict):
    type: Literal["lease-data"]
    number: int
    node: str
    product: str
    price: Union[int, bytes]
    manifests: str
    terms: str
    rounds: int


class TransactionInputActionMarketCallAcceptLease(TypedDict):
    type: Literal["accept-lease"]
    lease: str


class TransactionInputActionMarketCallDeliverRound(TypedDict):
    type: Literal["deliver-round"]
    lease: str
    artifact: List[bytes]


class TransactionInputActionMarketCallConfirmRound(TypedDict):
    type: Literal["confirm-round"]
    lease: str
    artifact: str


class TransactionInputActionMarketCallEndLease(TypedDict):
    type: Literal["end-lease"]
    lease: str
    reason: str


class TransactionInputActionMarketCallCancelLease(TypedDict):
    type: Literal["cancel-lease"]
    lease: str


class TransactionInputActionMarketCallDisputeRound(TypedDict):
    type: Literal["dispute-round"]
    lease: str
    round: int


class TransactionInputActionMarketCallAttestRound(TypedDict):
    type: Literal["attest-round"]
    lease: str
    round: int
    finding: Literal["sound", "unavailable"]


class TransactionInputActionMarket(TypedDict):
    type: Literal["market"]
    call: Union[
        TransactionActionMarketCallGrantConsent,
        TransactionActionMarketCallRevokeConsent,
        TransactionActionMarketCallJoin,
        TransactionActionMarketCallUpdate,
        TransactionActionMarketCallLeave,
        TransactionActionMarketCallWithdraw,
        TransactionActionMarketCallDraft,
        TransactionActionMarketCallFund,
        TransactionActionMarketCallCancel,
        TransactionActionMarketCallAccept,
        TransactionActionMarketCallDecline,
        TransactionActionMarketCallCommit,
        TransactionActionMarketCallBeacon,
        TransactionActionMarketCallReveal,
        TransactionActionMarketCallAttest,
        TransactionActionMarketCallApprove,
        TransactionActionMarketCallDispute,
        TransactionActionMarketCallSplit,
        TransactionActionMarketCallChoose,
        TransactionActionMarketCallWitness,
        TransactionActionMarketCallClaim,
        TransactionInputActionMarketCallJoin,
        TransactionInputActionMarketCallCredit,
        TransactionInputActionMarketCallShow,
        TransactionInputActionMarketCallSeal,
        TransactionInputActionMarketCallUnseal,
        TransactionInputActionMarketCallOfferProduct,
        TransactionInputActionMarketCallWithdrawProduct,
        TransactionInputActionMarketCallLeaseData,
        TransactionInputActionMarketCallAcceptLease,
        TransactionInputActionMarketCallDeliverRound,
        TransactionInputActionMarketCallConfirmRound,
        TransactionInputActionMarketCallEndLease,
        TransactionInputActionMarketCallCancelLease,
        TransactionInputActionMarketCallDisputeRound,
        TransactionInputActionMarketCallAttestRound,
    ]


TransactionInput = TypedDict("TransactionInput", {
    "from": str,
    "nonce": int,
    "fee": Union[int, bytes],
    "action": Union[
        TransactionActionTransfer,
        TransactionActionStake,
        TransactionActionUnstake,
        TransactionActionRegister,
        TransactionActionUnjail,
        TransactionActionPropose,
        TransactionActionVote,
        TransactionInputActionCouncil,
        TransactionActionPostJob,
        TransactionActionContribute,
        TransactionActionCloseRound,
        TransactionActionSettleReceipt,
        TransactionInputActionMarket,
    ],
    "signature": bytes,
})


class ChainTrustResult(TypedDict):
    height: int


class ChainPossessionResult(TypedDict):
    node: str
    key: str
    proof: bytes


class InferenceBeginResult(TypedDict):
    request: str


class InferenceBeginSampling(TypedDict):
    temperature: float
    topK: int
    topP: float
    seed: int


class InferenceReadResult(TypedDict):
    #: An end token is not among them.
    tokens: List[int]
    #: Null while more may come.
    end: Optional[Literal["end", "length", "cancelled", "noRoute", "noSecondOpinion", "noProgress"]]
    #: Explains a failure.
    words: str


class _InferenceModelResultShape(TypedDict, total=False):
    normalisesHeads: bool
    unrotatedLayers: List[int]
    hasSubNorms: bool
    hasSquaredRelu: bool
    hasTernaryBlocks: bool


class InferenceModelResultShape(_InferenceModelResultShape):
    family: Literal["gpt2", "llama"]
    blocks: int
    width: int
    heads: int
    keyValueHeads: int
    headWidth: int
    hiddenWidth: int
    vocabulary: int
    contextTokens: int
    normEpsilon: float
    rotaryFrequencies: List[float]
    isHeadTied: bool


InferenceModelResultRouteItem = TypedDict("InferenceModelResultRouteItem", {
    "server": str,
    "from": int,
    "to": int,
})


class _InferenceModelResult(TypedDict, total=False):
    #: The digest of its tokenizer and chat template. Nodes of 0.5.0 leave it out.
    tokenizer: str


class InferenceModelResult(_InferenceModelResult):
    name: str
    digest: str
    shape: InferenceModelResultShape
    endTokens: List[int]
    #: The most tokens of a request with its prompt, by the model and the caches.
    contextTokens: int
    #: Whether each layer has enough servers: two where tokens are verified.
    ready: bool
    route: List[InferenceModelResultRouteItem]


class ServerReceiptsClientsItem(TypedDict):
    client: str
    unpaidPositions: int
    hasCredit: bool


ServerReceiptsReceiptsItem = TypedDict("ServerReceiptsReceiptsItem", {
    "client": str,
    "server": str,
    "session": str,
    "from": int,
    "to": int,
    "model": str,
    "serial": int,
    "first": int,
    "end": int,
    "positions": int,
    "units": int,
    "amount": int,
    "inputs": str,
    "outputs": str,
    "state": Literal["kept", "waiting", "bounced", "settled"],
})


class ServerReceipts(TypedDict):
    side: Literal["server"]
    units: int
    paid: int
    clients: List[ServerReceiptsClientsItem]
    receipts: List[ServerReceiptsReceiptsItem]


class ClientReceiptsServersItem(TypedDict):
    server: str
    score: int
    units: int
    unsignedPositions: int
    standing: Literal["used", "barred", "convicted"]


class ClientReceipts(TypedDict):
    side: Literal["client"]
    servers: List[ClientReceiptsServersItem]


class RosterListResultNodesItem(TypedDict):
    id: str
    standing: Literal["member", "invited", "expired", "removed"]
    publicKey: Optional[str]
    addresses: List[str]
    expires: Optional[str]


class _RosterListResult(TypedDict, total=False):
    registrarKeys: List[str]


class RosterListResult(_RosterListResult):
    version: int
    registrar: str
    nodes: List[RosterListResultNodesItem]


class RosterInviteResult(TypedDict):
    node: str
    expires: str
    invitation: str


class _RosterRemoveResult(TypedDict, total=False):
    mates: List[str]


class RosterRemoveResult(_RosterRemoveResult):
    version: int
    wasInCommittee: bool


class RosterPrepareKeysResult(TypedDict):
    version: int


class TrainingFile(TypedDict):
    name: str
    sha256: str
    bytes: int


class ListedTrainingDeclinedItem(TypedDict):
    node: str
    reason: str


class _ListedTraining(TypedDict, total=False):
    #: At the registrar: for whom a round has waited for some seconds, in sentences.
    waiting: List[str]


class ListedTraining(_ListedTraining):
    #: Its place in the queue, from 1.
    number: int
    name: str
    state: Literal["queued", "preparing", "running", "stopping", "finished", "stopped", "failed"]
    round: Optional[int]
    #: Why it has failed or stopped.
    reason: Optional[str]
    #: Its results, once it has ended.
    files: List[TrainingFile]
    #: Until it has ended: the nodes that the registrar misses.
    waitsFor: List[str]
    #: The registrar knows this of all nodes, and any other node of itself.
    declined: List[ListedTrainingDeclinedItem]


class _TrainingListResult(TypedDict, total=False):
    placing: str


class TrainingListResult(_TrainingListResult):
    trainings: List[ListedTraining]
    nodes: List[str]


class TrainingUploadResult(TypedDict):
    received: int


class TrainingReadResult(TypedDict):
    content: bytes


class _PrivacyRevokeResultItem(TypedDict, total=False):
    files: List[str]
    ids: List[str]


class PrivacyRevokeResultItem(_PrivacyRevokeResultItem):
    dataProduct: str
    isNew: bool


class MarketLeaseResultMembersItemLease(TypedDict):
    lease: str
    product: str
    status: str
    reason: Optional[str]
    hasEnded: bool
    rounds: int
    done: int
    price: Union[int, bytes]
    spent: Union[int, bytes]
    modelRound: Optional[int]


class MarketLeaseResultMembersItem(TypedDict):
    name: str
    leftBecause: Optional[str]
    merged: int
    lease: Optional[MarketLeaseResultMembersItemLease]


class _MarketLeaseResult(TypedDict, total=False):
    members: List[MarketLeaseResultMembersItem]


class MarketLeaseResult(_MarketLeaseResult):
    lease: str
    product: str
    status: str
    reason: Optional[str]
    hasEnded: bool
    rounds: int
    done: int
    price: Union[int, bytes]
    spent: Union[int, bytes]
    modelRound: Optional[int]
    isNew: bool


class _MarketLeaseTrainingModel(TypedDict, total=False):
    loss: Literal["cross-entropy", "mse", "mae", "huber"]


class MarketLeaseTrainingModel(_MarketLeaseTrainingModel):
    layers: List[str]


class _MarketLeaseTraining(TypedDict, total=False):
    model: Union[str, MarketLeaseTrainingModel]
    hidden: int
    rounds: int
    localEpochs: int
    optimizer: Literal["sgd", "adam", "adamw"]
    rate: float
    momentum: float
    seed: int
    epsilon: float
    delta: float
    clip: float
    samplingRate: float


class MarketLeaseTraining(_MarketLeaseTraining):
    pass


class MarketLeasesResultLeasesItem(TypedDict):
    lease: str
    product: str
    status: str
    reason: Optional[str]
    hasEnded: bool
    rounds: int
    done: int
    price: Union[int, bytes]
    spent: Union[int, bytes]
    modelRound: Optional[int]


class MarketLeasesResultJointItemMembersItemLease(TypedDict):
    lease: str
    product: str
    status: str
    reason: Optional[str]
    hasEnded: bool
    rounds: int
    done: int
    price: Union[int, bytes]
    spent: Union[int, bytes]
    modelRound: Optional[int]


class MarketLeasesResultJointItemMembersItem(TypedDict):
    name: str
    leftBecause: Optional[str]
    merged: int
    lease: Optional[MarketLeasesResultJointItemMembersItemLease]


class _MarketLeasesResultJointItem(TypedDict, total=False):
    members: List[MarketLeasesResultJointItemMembersItem]


class MarketLeasesResultJointItem(_MarketLeasesResultJointItem):
    lease: str
    product: str
    status: str
    reason: Optional[str]
    hasEnded: bool
    rounds: int
    done: int
    price: Union[int, bytes]
    spent: Union[int, bytes]
    modelRound: Optional[int]


class _MarketLeasesResult(TypedDict, total=False):
    joint: List[MarketLeasesResultJointItem]


class MarketLeasesResult(_MarketLeasesResult):
    leases: List[MarketLeasesResultLeasesItem]


class MarketLeasesNamedResultLeasesItem(TypedDict):
    lease: str
    product: str
    status: str
    reason: Optional[str]
    hasEnded: bool
    rounds: int
    done: int
    price: Union[int, bytes]
    spent: Union[int, bytes]
    modelRound: Optional[int]


class MarketLeasesNamedResultJointItemMembersItemLease(TypedDict):
    lease: str
    product: str
    status: str
    reason: Optional[str]
    hasEnded: bool
    rounds: int
    done: int
    price: Union[int, bytes]
    spent: Union[int, bytes]
    modelRound: Optional[int]


class MarketLeasesNamedResultJointItemMembersItem(TypedDict):
    name: str
    leftBecause: Optional[str]
    merged: int
    lease: Optional[MarketLeasesNamedResultJointItemMembersItemLease]


class _MarketLeasesNamedResultJointItem(TypedDict, total=False):
    members: List[MarketLeasesNamedResultJointItemMembersItem]


class MarketLeasesNamedResultJointItem(_MarketLeasesNamedResultJointItem):
    lease: str
    product: str
    status: str
    reason: Optional[str]
    hasEnded: bool
    rounds: int
    done: int
    price: Union[int, bytes]
    spent: Union[int, bytes]
    modelRound: Optional[int]


class _MarketLeasesNamedResult(TypedDict, total=False):
    joint: List[MarketLeasesNamedResultJointItem]


class MarketLeasesNamedResult(_MarketLeasesNamedResult):
    leases: List[MarketLeasesNamedResultLeasesItem]


class MarketCancelLeaseResultMembersItemLease(TypedDict):
    lease: str
    product: str
    status: str
    reason: Optional[str]
    hasEnded: bool
    rounds: int
    done: int
    price: Union[int, bytes]
    spent: Union[int, bytes]
    modelRound: Optional[int]


class MarketCancelLeaseResultMembersItem(TypedDict):
    name: str
    leftBecause: Optional[str]
    merged: int
    lease: Optional[MarketCancelLeaseResultMembersItemLease]


class _MarketCancelLeaseResult(TypedDict, total=False):
    members: List[MarketCancelLeaseResultMembersItem]


class MarketCancelLeaseResult(_MarketCancelLeaseResult):
    lease: str
    product: str
    status: str
    reason: Optional[str]
    hasEnded: bool
    rounds: int
    done: int
    price: Union[int, bytes]
    spent: Union[int, bytes]
    modelRound: Optional[int]


class MarketLeaseResultResultProvedProofOther(TypedDict):
    path: bytes
    value: bytes


class MarketLeaseResultResultProvedProof(TypedDict):
    siblings: List[Optional[bytes]]
    other: Optional[MarketLeaseResultResultProvedProofOther]


class MarketLeaseResultResultProved(TypedDict):
    header: Header
    certificate: Certificate
    key: str
    value: Any
    proof: MarketLeaseResultResultProvedProof


class MarketLeaseResultResultModel(TypedDict):
    sha256: str
    size: int


class MarketLeaseResultResultArtifact(TypedDict):
    sha256: str
    size: int


class MarketLeaseResultResultManifests(TypedDict):
    sha256: str
    size: int


class MarketLeaseResultResult(TypedDict):
    chain: str
    proved: MarketLeaseResultResultProved
    #: All settings of the training.
    terms: Any
    model: MarketLeaseResultResultModel
    artifact: MarketLeaseResultResultArtifact
    manifests: MarketLeaseResultResultManifests


class MarketJointResultResultModel(TypedDict):
    sha256: str
    size: int


class MarketJointResultResultMembersItemProvedProofOther(TypedDict):
    path: bytes
    value: bytes


class MarketJointResultResultMembersItemProvedProof(TypedDict):
    siblings: List[Optional[bytes]]
    other: Optional[MarketJointResultResultMembersItemProvedProofOther]


class MarketJointResultResultMembersItemProved(TypedDict):
    header: Header
    certificate: Certificate
    key: str
    value: Any
    proof: MarketJointResultResultMembersItemProvedProof


class MarketJointResultResultMembersItemModel(TypedDict):
    sha256: str
    size: int


class MarketJointResultResultMembersItemArtifact(TypedDict):
    sha256: str
    size: int


class MarketJointResultResultMembersItemManifests(TypedDict):
    sha256: str
    size: int


class MarketJointResultResultMembersItemEarlierItem(TypedDict):
    sha256: str
    size: int


class MarketJointResultResultMembersItem(TypedDict):
    proved: MarketJointResultResultMembersItemProved
    model: MarketJointResultResultMembersItemModel
    artifact: MarketJointResultResultMembersItemArtifact
    manifests: MarketJointResultResultMembersItemManifests
    earlier: List[MarketJointResultResultMembersItemEarlierItem]


class MarketJointResultResult(TypedDict):
    chain: str
    #: All settings of the training.
    terms: Any
    model: MarketJointResultResultModel
    members: List[MarketJointResultResultMembersItem]


class MarketLeaseFileResult(TypedDict):
    bytes: bytes


class MarketUploadResult(TypedDict):
    bytes: int


class MarketPostResultShardingPiecesItem(TypedDict):
    job: str
    round: int
    shard: int


class MarketPostResultSharding(TypedDict):
    shards: int
    rounds: int
    pieces: List[MarketPostResultShardingPiecesItem]
    averaged: List[str]


class MarketPostResultQuote(TypedDict):
    layers: Optional[List[str]]
    batches: int
    stepGas: int
    escrow: Union[int, bytes]
    burned: Union[int, bytes]


class _MarketPostResult(TypedDict, total=False):
    sharding: MarketPostResultSharding
    tuning: Literal["matched"]


class MarketPostResult(_MarketPostResult):
    job: str
    number: int
    name: Optional[str]
    status: str
    reason: Optional[str]
    isOpen: bool
    isCancelling: bool
    done: Optional[int]
    steps: Optional[int]
    reward: Union[int, bytes, None]
    spent: Union[int, bytes, None]
    model: Optional[str]
    endedAt: Optional[int]
    accuracy: Optional[float]
    isNew: bool
    quote: Optional[MarketPostResultQuote]


class MarketJobsResultJobsItemShardingPiecesItem(TypedDict):
    job: str
    round: int
    shard: int


class MarketJobsResultJobsItemSharding(TypedDict):
    shards: int
    rounds: int
    pieces: List[MarketJobsResultJobsItemShardingPiecesItem]
    averaged: List[str]


class _MarketJobsResultJobsItem(TypedDict, total=False):
    sharding: MarketJobsResultJobsItemSharding


class MarketJobsResultJobsItem(_MarketJobsResultJobsItem):
    job: str
    number: int
    name: Optional[str]
    status: str
    reason: Optional[str]
    isOpen: bool
    isCancelling: bool
    done: Optional[int]
    steps: Optional[int]
    reward: Union[int, bytes, None]
    spent: Union[int, bytes, None]
    model: Optional[str]
    endedAt: Optional[int]
    accuracy: Optional[float]


class _MarketJobsResult(TypedDict, total=False):
    isChainPaused: bool


class MarketJobsResult(_MarketJobsResult):
    jobs: List[MarketJobsResultJobsItem]


class MarketCancelResultShardingPiecesItem(TypedDict):
    job: str
    round: int
    shard: int


class MarketCancelResultSharding(TypedDict):
    shards: int
    rounds: int
    pieces: List[MarketCancelResultShardingPiecesItem]
    averaged: List[str]


class _MarketCancelResult(TypedDict, total=False):
    sharding: MarketCancelResultSharding


class MarketCancelResult(_MarketCancelResult):
    job: str
    number: int
    name: Optional[str]
    status: str
    reason: Optional[str]
    isOpen: bool
    isCancelling: bool
    done: Optional[int]
    steps: Optional[int]
    reward: Union[int, bytes, None]
    spent: Union[int, bytes, None]
    model: Optional[str]
    endedAt: Optional[int]
    accuracy: Optional[float]


class MarketModelResultShardingPiecesItem(TypedDict):
    job: str
    round: int
    shard: int


class MarketModelResultSharding(TypedDict):
    shards: int
    rounds: int
    pieces: List[MarketModelResultShardingPiecesItem]
    averaged: List[str]


class _MarketModelResultForm(TypedDict, total=False):
    shape: List[int]


class MarketModelResultForm(_MarketModelResultForm):
    layers: List[str]
    inputs: int
    outputs: int
    encoding: Optional[str]


_MarketModelResultResultEvaluationTrivial = TypedDict("_MarketModelResultResultEvaluationTrivial", {
    "class": str,
    "margin": float,
    "loss": float,
}, total=False)


class MarketModelResultResultEvaluationTrivial(_MarketModelResultResultEvaluationTrivial):
    accuracy: float
    samples: float


_MarketModelResultResultEvaluationClassesItem = TypedDict("_MarketModelResultResultEvaluationClassesItem", {
    "class": str,
    "samples": float,
    "recall": float,
})


class MarketModelResultResultEvaluationClassesItem(_MarketModelResultResultEvaluationClassesItem, total=False):
    precision: float


class MarketModelResultResultEvaluationCurvesCalibrationItem(TypedDict):
    predicted: float
    observed: float
    samples: float


class MarketModelResultResultEvaluationCurvesRoc(TypedDict):
    falsePositiveRates: List[float]
    truePositiveRates: List[float]


class _MarketModelResultResultEvaluationCurves(TypedDict, total=False):
    roc: MarketModelResultResultEvaluationCurvesRoc


class MarketModelResultResultEvaluationCurves(_MarketModelResultResultEvaluationCurves):
    positiveClass: str
    samples: float
    calibrationError: float
    calibration: List[MarketModelResultResultEvaluationCurvesCalibrationItem]


_MarketModelResultResultEvaluationRareClass = TypedDict("_MarketModelResultResultEvaluationRareClass", {
    "class": str,
    "share": float,
    "recall": float,
})


class MarketModelResultResultEvaluationRareClass(_MarketModelResultResultEvaluationRareClass, total=False):
    precision: float


class _MarketModelResultResultEvaluation(TypedDict, total=False):
    unit: Literal["person"]
    scoredTokens: int
    loss: float
    accuracy: float
    accuracyMargin: float
    isRegression: bool
    ofText: Literal["labels", "tokens"]
    metrics: Dict[str, float]
    trivial: MarketModelResultResultEvaluationTrivial
    classes: List[MarketModelResultResultEvaluationClassesItem]
    auc: float
    aucMargin: float
    curves: MarketModelResultResultEvaluationCurves
    rareClass: MarketModelResultResultEvaluationRareClass


class MarketModelResultResultEvaluation(_MarketModelResultResultEvaluation):
    round: int
    sites: int
    samples: float


class _MarketModelResultResultSitesItem(TypedDict, total=False):
    share: float
    isEvaluated: bool
    reason: str


class MarketModelResultResultSitesItem(_MarketModelResultResultSitesItem):
    site: str
    rounds: int


class _MarketModelResultResultModelsItem(TypedDict, total=False):
    isPersonal: bool
    samples: int
    accuracy: float
    loss: float


class MarketModelResultResultModelsItem(_MarketModelResultResultModelsItem):
    name: str
    round: int


class _MarketModelResultResult(TypedDict, total=False):
    resumedRounds: int
    bestRound: int
    stopped: str
    evaluation: MarketModelResultResultEvaluation
    note: str
    privacy: str
    hasMoved: bool
    sites: List[MarketModelResultResultSitesItem]
    models: List[MarketModelResultResultModelsItem]
    warnings: List[str]


class MarketModelResultResult(_MarketModelResultResult):
    format: Literal[1]
    round: int


class _MarketModelResult(TypedDict, total=False):
    sharding: MarketModelResultSharding
    result: MarketModelResultResult


class MarketModelResult(_MarketModelResult):
    job: str
    number: int
    name: Optional[str]
    status: str
    reason: Optional[str]
    isOpen: bool
    isCancelling: bool
    done: Optional[int]
    steps: Optional[int]
    reward: Union[int, bytes, None]
    spent: Union[int, bytes, None]
    model: Optional[str]
    endedAt: Optional[int]
    accuracy: Optional[float]
    state: bytes
    form: Optional[MarketModelResultForm]


class WalletTransferResult(TypedDict):
    height: int


class MarketStandingResult(TypedDict):
    account: str
    balance: Union[int, bytes]
    standing: str
    stake: Union[int, bytes]
    paidLeases: int
    freeAt: Optional[int]
    isLeaving: bool


class MarketLeaveResult(TypedDict):
    isLeaving: bool


class MarketJoinResult(TypedDict):
    isLeaving: bool


class MarketEnrolResult(TypedDict):
    persons: int
    otherBudgets: int


class MarketEnrolMadeUp(TypedDict):
    purpose: str
    until: str


class MarketOfferResult(TypedDict):
    product: str


class MarketApproveResult(TypedDict):
    lease: str


class _MarketOffersResultProductsItem(TypedDict, total=False):
    unapproved: List[str]


class MarketOffersResultProductsItem(_MarketOffersResultProductsItem):
    price: int
    epsilonMax: float
    roundsMin: int
    turnBlocks: int
    name: str
    product: str
    status: str
    refusal: Optional[str]
    persons: int
    excluded: Dict[str, int]


class _MarketOffersResultConsentColumnsValue(TypedDict, total=False):
    yes: List[Union[str, float, bool]]
    no: List[Union[str, float, bool]]


class MarketOffersResultConsentColumnsValue(_MarketOffersResultConsentColumnsValue):
    pass


class _MarketOffersResult(TypedDict, total=False):
    person: str
    consentColumns: Dict[str, Union[Literal["ignore", "until"], MarketOffersResultConsentColumnsValue]]
    stake: Union[int, bytes]


class MarketOffersResult(_MarketOffersResult):
    account: str
    products: List[MarketOffersResultProductsItem]


class SendResult(TypedDict):
    id: str


_ReceiveResultMessagesItem = TypedDict("_ReceiveResultMessagesItem", {
    "from": str,
}, total=False)


class ReceiveResultMessagesItem(_ReceiveResultMessagesItem):
    id: str
    text: bytes


class ReceiveResult(TypedDict):
    messages: List[ReceiveResultMessagesItem]


class NodeClient(Connection):
    """A live node of Orrery. Every method raises `NodeApiError`."""

    def health(self) -> Health:
        """Whether the node is healthy; restart it if not."""
        result: Health = self._json(Health, "GET", "/healthz")
        return result

    def readiness(self) -> Health:
        """Whether the node is ready to serve peers."""
        result: Health = self._json(Health, "GET", "/readyz")
        return result

    def metrics(self) -> str:
        """Metrics in the text format of Prometheus."""
        return self._text("GET", "/metrics")

    def status(self) -> Status:
        """The status of the node."""
        result: Status = self._json(Status, "GET", "/v1/status")
        return result

    def peers(self) -> Peers:
        """All nodes of the roster, and which are connected."""
        result: Peers = self._json(Peers, "GET", "/v1/peers")
        return result

    def training(self) -> Training:
        """The status of the training."""
        result: Training = self._json(Training, "GET", "/v1/training")
        return result

    def start_training(self) -> Training:
        """Have this client start a training, or follow the one that runs."""
        result: Training = self._json(Training, "POST", "/v1/training")
        return result

    def stop_training(self) -> Training:
        """Have this client stop the training."""
        result: Training = self._json(Training, "DELETE", "/v1/training")
        return result

    def description(self) -> Dict[str, Any]:
        """This description."""
        result: Dict[str, Any] = self._json(Dict[str, Any], "GET", "/openapi.json")
        return result

    def chain_status(self) -> ChainStatusResult:
        """Where the validator stands. Roles: validator."""
        result: ChainStatusResult = self._operate(ChainStatusResult, "chain.status", {})
        return result

    def chain_block(self, *, height: int) -> ChainBlockResult:
        """A final block. Declined as `notFinal`, `pruned`, or `laterActions` if only `chain.anyBlock` can show it. Roles: validator."""
        result: ChainBlockResult = self._operate(ChainBlockResult, "chain.block", {"height": height})
        return result

    def chain_any_block(self, *, height: int) -> ChainAnyBlockResult:
        """A final block, whose transactions may be of types that later releases add. Roles: validator."""
        result: ChainAnyBlockResult = self._operate(ChainAnyBlockResult, "chain.anyBlock", {"height": height})
        return result

    def chain_prove(self, *, key: str) -> ChainProveResult:
        """An entry of the newest final state, with its proof. Declined as `noFinalBlock` at the genesis. Roles: validator."""
        result: ChainProveResult = self._operate(ChainProveResult, "chain.prove", {"key": key})
        return result

    def chain_entries(self, *, start: str) -> ChainEntriesResult:
        """All entries of a subtree of the newest final state, with its proof. Declined as `noFinalBlock` at the genesis. Roles: validator."""
        result: ChainEntriesResult = self._operate(ChainEntriesResult, "chain.entries", {"start": start})
        return result

    def chain_handover(self, *, epoch: int) -> Head:
        """The head that ends an epoch, with the next validators. Declined as `notFinal` or `pruned`. Roles: validator."""
        result: Head = self._operate(Head, "chain.handover", {"epoch": epoch})
        return result

    def chain_checkpoint(self) -> Checkpoint:
        """The newest final block, and the validators after it. Roles: validator."""
        result: Checkpoint = self._operate(Checkpoint, "chain.checkpoint", {})
        return result

    def chain_submit(self, *, transaction: TransactionInput) -> ChainSubmitResult:
        """Takes a signed transaction into the mempool and passes it on. Declined with the reason of its refusal. Roles: validator."""
        result: ChainSubmitResult = self._operate(ChainSubmitResult, "chain.submit", {"transaction": transaction})
        return result

    def chain_trust(self, *, checkpoint: Checkpoint) -> ChainTrustResult:
        """Trusts a checkpoint, and syncs from it. Declined as `otherChain` or `notAhead`. Roles: validator."""
        result: ChainTrustResult = self._operate(ChainTrustResult, "chain.trust", {"checkpoint": checkpoint})
        return result

    def chain_possession(self, *, account: str) -> ChainPossessionResult:
        """The vote key of the validator, with the proof of possession that an account needs to register it. Roles: validator."""
        result: ChainPossessionResult = self._operate(ChainPossessionResult, "chain.possession", {"account": account})
        return result

    def inference_begin(self, *, prompt: List[int], tokens_max: int, sampling: InferenceBeginSampling) -> InferenceBeginResult:
        """Begins to generate tokens after a prompt. Declines with busy, contextTooLong or badToken. Roles: inference-client."""
        result: InferenceBeginResult = self._operate(
            InferenceBeginResult,
            "inference.begin",
            {"prompt": prompt, "tokensMax": tokens_max, "sampling": sampling},
        )
        return result

    def inference_read(self, *, request: str, from_: int) -> InferenceReadResult:
        """Waits until a request has a token at the index `from`, or has ended. Declines with unknownRequest. Roles: inference-client."""
        result: InferenceReadResult = self._operate(InferenceReadResult, "inference.read", {"request": request, "from": from_})
        return result

    def inference_cancel(self, *, request: str) -> Dict[str, Any]:
        """Ends a request and forgets it. Roles: inference-client."""
        result: Dict[str, Any] = self._operate(Dict[str, Any], "inference.cancel", {"request": request})
        return result

    def inference_model(self) -> InferenceModelResult:
        """Describes the model, and the route that a request would take. Roles: inference-client."""
        result: InferenceModelResult = self._operate(InferenceModelResult, "inference.model", {})
        return result

    def receipts_status(self) -> Union[ServerReceipts, ClientReceipts]:
        """What the node has earned, or how it rates its servers. Roles: layer-server, inference-client."""
        result: Union[ServerReceipts, ClientReceipts] = self._operate(Union[ServerReceipts, ClientReceipts], "receipts.status", {})
        return result

    def receipts_pardon(self, *, server: str) -> ClientReceipts:
        """Forgets the reputation of a server, and its conviction. Declines with unknownServer. Roles: inference-client."""
        result: ClientReceipts = self._operate(ClientReceipts, "receipts.pardon", {"server": server})
        return result

    def roster_list(self) -> RosterListResult:
        """The newest roster that this node has."""
        result: RosterListResult = self._operate(RosterListResult, "roster.list", {})
        return result

    def roster_invite(
        self,
        *,
        role: str,
        direct: Optional[bool] = None,
        valid_seconds: Optional[int] = None,
    ) -> RosterInviteResult:
        """Has the registrar make a secret invitation for a role, or replace that of a node that has not joined."""
        result: RosterInviteResult = self._operate(
            RosterInviteResult,
            "roster.invite",
            {"role": role, **({} if direct is None else {"direct": direct}), **({} if valid_seconds is None else {"validSeconds": valid_seconds})},
        )
        return result

    def roster_remove(self, *, node: str) -> RosterRemoveResult:
        """Has the registrar remove a node for good, or withdraw its invitation."""
        result: RosterRemoveResult = self._operate(RosterRemoveResult, "roster.remove", {"node": node})
        return result

    def roster_prepare_keys(self, *, keys: List[str]) -> RosterPrepareKeysResult:
        """Has the registrar list the public keys that may replace its own, in their order. A roster takes one such list."""
        result: RosterPrepareKeysResult = self._operate(RosterPrepareKeysResult, "roster.prepareKeys", {"keys": keys})
        return result

    def training_list(self) -> TrainingListResult:
        """All trainings of the network, and the nodes of the next one."""
        result: TrainingListResult = self._operate(TrainingListResult, "training.list", {})
        return result

    def training_submit(
        self,
        *,
        scenario: str,
        set: Optional[List[str]] = None,
        summary: Optional[str] = None,
    ) -> ListedTraining:
        """Adds a training to the queue of the registrar."""
        result: ListedTraining = self._operate(
            ListedTraining,
            "training.submit",
            {"scenario": scenario, **({} if set is None else {"set": set}), **({} if summary is None else {"summary": summary})},
        )
        return result

    def training_upload(self, *, sha256: str, offset: int, content: bytes) -> TrainingUploadResult:
        """Takes a piece of the summary for a submission. Without a summary, the registrar makes one."""
        result: TrainingUploadResult = self._operate(
            TrainingUploadResult,
            "training.upload",
            {"sha256": sha256, "offset": offset, "content": content},
        )
        return result

    def training_stop(self, *, number: int, force: Optional[bool] = None) -> ListedTraining:
        """Stops a training after its current round; with force at once, and without a model."""
        result: ListedTraining = self._operate(
            ListedTraining,
            "training.stop",
            {"number": number, **({} if force is None else {"force": force})},
        )
        return result

    def training_read(self, *, number: int, file: str, offset: int) -> TrainingReadResult:
        """Up to 1 MiB of a result of a training."""
        result: TrainingReadResult = self._operate(
            TrainingReadResult,
            "training.read",
            {"number": number, "file": file, "offset": offset},
        )
        return result

    def privacy_revoke(
        self,
        *,
        subject: str,
        data_product: Optional[str] = None,
        delete: Optional[bool] = None,
        withdrawal: Optional[str] = None,
    ) -> List[PrivacyRevokeResultItem]:
        """Revokes a person's consents, and answers when that is on disk. The list is empty for an unknown person. Roles: worker, owner, async-worker, swarm-peer, gossip-learner."""
        result: List[PrivacyRevokeResultItem] = self._operate(
            List[PrivacyRevokeResultItem],
            "privacy.revoke",
            {"subject": subject, **({} if data_product is None else {"dataProduct": data_product}), **({} if delete is None else {"delete": delete}), **({} if withdrawal is None else {"withdrawal": withdrawal})},
        )
        return result

    def market_lease(
        self,
        *,
        product: str,
        more_products: Optional[List[str]] = None,
        name: Optional[str] = None,
        training: Optional[MarketLeaseTraining] = None,
        start: Optional[bytes] = None,
        require_private: Optional[bool] = None,
        price_max: Optional[Union[int, bytes]] = None,
    ) -> MarketLeaseResult:
        """Leases a data product for a private training, and answers once the request is on the disk. A repetition gives the earlier lease, unless that has ended without cost. Roles: requester."""
        result: MarketLeaseResult = self._operate(
            MarketLeaseResult,
            "market.lease",
            {"product": product, **({} if more_products is None else {"moreProducts": more_products}), **({} if name is None else {"name": name}), **({} if training is None else {"training": training}), **({} if start is None else {"start": start}), **({} if require_private is None else {"requirePrivate": require_private}), **({} if price_max is None else {"priceMax": price_max})},
        )
        return result

    def market_leases(self) -> MarketLeasesResult:
        """The node's data leases, oldest first. Roles: requester."""
        result: MarketLeasesResult = self._operate(MarketLeasesResult, "market.leases", {})
        return result

    def market_leases_named(self, *, name: str) -> MarketLeasesNamedResult:
        """The node's data leases of one name. A single lease without a name has that of its product. Roles: requester."""
        result: MarketLeasesNamedResult = self._operate(MarketLeasesNamedResult, "market.leasesNamed", {"name": name})
        return result

    def market_cancel_lease(self, *, lease: Union[str, int], joint: Optional[bool] = None) -> MarketCancelLeaseResult:
        """Ends a data lease. A delivered round costs its price, and one in training half. Declined as `unknownLease` or `leaseEnded`. Roles: requester."""
        result: MarketCancelLeaseResult = self._operate(
            MarketCancelLeaseResult,
            "market.cancelLease",
            {"lease": lease, **({} if joint is None else {"joint": joint})},
        )
        return result

    def market_lease_result(self, *, lease: Union[str, int]) -> MarketLeaseResultResult:
        """The files of a data lease's newest round, its terms and its proof. Declined as `unknownLease` or `noModel`. Roles: requester."""
        result: MarketLeaseResultResult = self._operate(MarketLeaseResultResult, "market.leaseResult", {"lease": lease})
        return result

    def market_joint_result(self, *, lease: Union[str, int]) -> MarketJointResultResult:
        """The merged model of a joint lease, which a member's lease may name, and each member's files. Declined as `unknownLease` or `noModel`. Roles: requester."""
        result: MarketJointResultResult = self._operate(MarketJointResultResult, "market.jointResult", {"lease": lease})
        return result

    def market_lease_file(self, *, lease: Union[str, int], sha256: str, offset: int) -> MarketLeaseFileResult:
        """Up to 4 MiB of a file of `market.leaseResult` or `jointResult`. Declined as `unknownFile` once a later round has replaced it. Roles: requester."""
        result: MarketLeaseFileResult = self._operate(
            MarketLeaseFileResult,
            "market.leaseFile",
            {"lease": lease, "sha256": sha256, "offset": offset},
        )
        return result

    def market_upload(self, *, upload: str, offset: int, piece: bytes) -> MarketUploadResult:
        """Takes the next piece of a table or a contract for `market.post`. `upload` is the SHA-256 of all pieces. Roles: requester."""
        result: MarketUploadResult = self._operate(
            MarketUploadResult,
            "market.upload",
            {"upload": upload, "offset": offset, "piece": piece},
        )
        return result

    def market_post(
        self,
        *,
        name: Optional[str] = None,
        table: Optional[str] = None,
        upload: Optional[str] = None,
        layers: Optional[List[Union[str, int]]] = None,
        batch: Optional[int] = None,
        rate: Optional[float] = None,
        seed: Optional[int] = None,
        steps: Optional[int] = None,
        providers: Optional[int] = None,
        rounds: Optional[int] = None,
        step_gas: Optional[int] = None,
        reward: Optional[int] = None,
        base_fee_max: Optional[int] = None,
        life_blocks: Optional[int] = None,
        queue: Optional[bool] = None,
    ) -> MarketPostResult:
        """Posts a job on an `upload`, or on a `table` of `requesters.tables`. A repetition returns the same job. Roles: requester."""
        result: MarketPostResult = self._operate(
            MarketPostResult,
            "market.post",
            {**({} if name is None else {"name": name}), **({} if table is None else {"table": table}), **({} if upload is None else {"upload": upload}), **({} if layers is None else {"layers": layers}), **({} if batch is None else {"batch": batch}), **({} if rate is None else {"rate": rate}), **({} if seed is None else {"seed": seed}), **({} if steps is None else {"steps": steps}), **({} if providers is None else {"providers": providers}), **({} if rounds is None else {"rounds": rounds}), **({} if step_gas is None else {"stepGas": step_gas}), **({} if reward is None else {"reward": reward}), **({} if base_fee_max is None else {"baseFeeMax": base_fee_max}), **({} if life_blocks is None else {"lifeBlocks": life_blocks}), **({} if queue is None else {"queue": queue})},
        )
        return result

    def market_jobs(self) -> MarketJobsResult:
        """The open and the ended jobs of the requester, oldest first. Roles: requester."""
        result: MarketJobsResult = self._operate(MarketJobsResult, "market.jobs", {})
        return result

    def market_cancel(self, *, job: str) -> MarketCancelResult:
        """Ends a job, and refunds the rest of its escrow. A lease that runs is first finished and paid. Roles: requester."""
        result: MarketCancelResult = self._operate(MarketCancelResult, "market.cancel", {"job": job})
        return result

    def market_model(self, *, job: str, piece: Optional[str] = None) -> MarketModelResult:
        """The last state of an ended job or of an averaged `piece` of it, and its layers. It needs the owner's token. Roles: requester."""
        result: MarketModelResult = self._operate(
            MarketModelResult,
            "market.model",
            {"job": job, **({} if piece is None else {"piece": piece})},
        )
        return result

    def wallet_transfer(self, *, to: str, amount: Union[int, bytes]) -> WalletTransferResult:
        """Sends tokens from the party's account, and answers when that is final. Declined as `unknownName`, `busy`, `outcomeUnknown`, or with the ledger's reason. Roles: requester, provider, auditor, owner."""
        result: WalletTransferResult = self._operate(WalletTransferResult, "wallet.transfer", {"to": to, "amount": amount})
        return result

    def market_standing(self) -> MarketStandingResult:
        """The party's balance and membership by its newest proofs. Its `standing` is `none` until it has joined. Roles: provider, auditor, owner."""
        result: MarketStandingResult = self._operate(MarketStandingResult, "market.standing", {})
        return result

    def market_leave(self) -> MarketLeaveResult:
        """Makes the member leave, finish its duties and withdraw its stake. It stays out after a restart too. Roles: provider, auditor, owner."""
        result: MarketLeaveResult = self._operate(MarketLeaveResult, "market.leave", {})
        return result

    def market_join(self) -> MarketJoinResult:
        """Undoes `market.leave`. A member that has left joins again once it has its stake back. Roles: provider, auditor, owner."""
        result: MarketJoinResult = self._operate(MarketJoinResult, "market.join", {})
        return result

    def market_enrol(
        self,
        *,
        product: str,
        shape: Optional[str] = None,
        rows: Optional[str] = None,
        encoded_rows: Optional[bytes] = None,
        consents: Optional[str] = None,
        made_up: Optional[MarketEnrolMadeUp] = None,
        epsilon: Optional[float] = None,
        delta: Optional[float] = None,
    ) -> MarketEnrolResult:
        """Stores persons' consents and encrypted rows, all or none. Each private field holds at most 4 MiB. Roles: owner."""
        result: MarketEnrolResult = self._operate(
            MarketEnrolResult,
            "market.enrol",
            {"product": product, **({} if shape is None else {"shape": shape}), **({} if rows is None else {"rows": rows}), **({} if encoded_rows is None else {"encodedRows": encoded_rows}), **({} if consents is None else {"consents": consents}), **({} if made_up is None else {"madeUp": made_up}), **({} if epsilon is None else {"epsilon": epsilon}), **({} if delta is None else {"delta": delta})},
        )
        return result

    def market_offer(
        self,
        *,
        product: str,
        price: Optional[int] = None,
        epsilon_max: Optional[float] = None,
        rounds_min: Optional[int] = None,
        turn_blocks: Optional[int] = None,
        purpose: Optional[str] = None,
        withdraw: Optional[bool] = None,
    ) -> MarketOfferResult:
        """Offers the enrolled persons of a data product, or withdraws it. A field that is left out keeps its value. Roles: owner."""
        result: MarketOfferResult = self._operate(
            MarketOfferResult,
            "market.offer",
            {"product": product, **({} if price is None else {"price": price}), **({} if epsilon_max is None else {"epsilonMax": epsilon_max}), **({} if rounds_min is None else {"roundsMin": rounds_min}), **({} if turn_blocks is None else {"turnBlocks": turn_blocks}), **({} if purpose is None else {"purpose": purpose}), **({} if withdraw is None else {"withdraw": withdraw})},
        )
        return result

    def market_approve(self, *, product: str, lease: str) -> MarketApproveResult:
        """Approves a lease that waits because of the owner's policy, and answers when that is on disk. Roles: owner."""
        result: MarketApproveResult = self._operate(MarketApproveResult, "market.approve", {"product": product, "lease": lease})
        return result

    def market_offers(self) -> MarketOffersResult:
        """The owner's data products. Roles: owner."""
        result: MarketOffersResult = self._operate(MarketOffersResult, "market.offers", {})
        return result

    def send(self, *, to: Optional[str] = None, text: Union[str, bytes]) -> SendResult:
        """Sends a text to another node. A mix client answers once the receiver has it, a phone once it has set out. Declines with unknownReceiver, unknownKey, outboxFull, or tooLong and the limit. Roles: mix-client, phone."""
        result: SendResult = self._operate(SendResult, "send", {**({} if to is None else {"to": to}), "text": text})
        return result

    def receive(self, *, after: Optional[str] = None, wait_ms: Optional[int] = None) -> ReceiveResult:
        """Gives the messages that have arrived, oldest first. Each stays until a later call confirms it with `after`. Roles: mix-client, phone."""
        result: ReceiveResult = self._operate(
            ReceiveResult,
            "receive",
            {**({} if after is None else {"after": after}), **({} if wait_ms is None else {"waitMs": wait_ms})},
        )
        return result
