/**
 * The aggregator's state chart. setup.ts binds the names of its guards, delays and actions to code.
 *
 * All regions are active at once. These are their jobs, and the files with their handlers:
 *
 * - `presence` announces the node to the bootstraps (../presence.ts).
 * - `seat` follows the member's Raft role, and `disk` retries failed saves (raft-member.ts).
 * - `serve` combines the updates of this member's workers into a part (making-parts.ts).
 * - `verify` recomputes the models that the leader proposes (verifying.ts).
 * - `watch` detects silent nodes and retries what is overdue (periodic-check.ts).
 * - `evaluate` measures committed models, and reports them to clients (answering-clients.ts).
 * - `lead` runs the training while this member leads (closing-rounds.ts). Optional features add states to it:
 *   selecting.ts, secure-sums.ts, assessing.ts for early stopping, and site-leading.ts for sites with their own data.
 *
 * The root takes the events that concern a member in any state:
 *
 * - Workers join and leave (joining.ts, following-roster.ts), fail (failures.ts) or are removed (removing.ts).
 * - Members divide the workers (serving-members.ts, assigning-workers.ts), and replace a member that cannot reach its
 *   own (bypassing-members.ts).
 * - Members fetch updates from each other (fetching-updates.ts), and ask sites to evaluate (site-requests.ts).
 * - Tasks write and read long lists of workers (list-tasks.ts).
 */
import type { ChartAgreement } from '../../../authoring/actors/role-definition.ts';
import { diskRegion, seatRegion } from '../../raft/seat.ts';
import { presenceRegion } from '../presence.ts';
import {
  firstAggregatorContext,
  hasAllRounds,
  isOver,
  leads,
  type AggregatorContext,
  type AggregatorEvent,
} from './context.ts';
import { aggregatorSetup } from './setup.ts';
import { siteTransitions } from './site-leading.ts';

const verifyRegion = {
  initial: 'idle',
  states: {
    idle: { always: { guard: 'hasEntryToVerify', target: 'verifying', actions: 'beginVerifying' } },
    verifying: {
      always: { guard: 'noVerificationInProgress', target: 'idle' },
      on: {
        computed: { guard: 'isVerificationTask', actions: 'finishVerification' },
        computeFailed: { guard: 'isVerificationTask', target: 'pausing', actions: 'handleFailedVerification' },
      },
    },
    pausing: { after: { computeAgain: 'idle' } },
  },
} as const;

const serveRegion = {
  initial: 'collecting',
  states: {
    collecting: { always: { guard: 'partIsDue', target: 'summing', actions: 'makePart' } },
    summing: {
      always: { guard: 'noPartInProgress', target: 'collecting' },
      on: {
        computed: { guard: 'isPartTask', actions: 'offerComputedPart' },
        computeFailed: { guard: 'isPartTask', target: 'pausing', actions: 'handleFailedPartTask' },
      },
    },
    pausing: { after: { computeAgain: 'collecting' } },
  },
} as const;

const watchRegion = {
  initial: 'watching',
  states: { watching: { after: { watchEvery: { target: 'watching', reenter: true, actions: 'runPeriodicCheck' } } } },
} as const;

const evaluateRegion = {
  initial: 'idle',
  states: {
    idle: { always: { guard: 'evaluationIsDue', target: 'evaluating', actions: 'evaluateModel' } },
    evaluating: {
      on: {
        computed: { guard: 'isEvaluationTask', target: 'idle', actions: 'finishEvaluation' },
        computeFailed: { guard: 'isEvaluationTask', target: 'pausing', actions: 'finishEvaluation' },
      },
    },
    pausing: { after: { computeAgain: 'idle' } },
  },
} as const;

/** The transitions for a client's requests during the training. */
const onClientRequest = {
  TrainingRequested: { actions: 'subscribeAndAnswerClient' },
  TrainingFollowed: { actions: 'subscribeAndAnswerClient' },
  StopRequested: { actions: 'recordStopRequest' },
} as const;

/** The transitions for a client's requests before the training has begun. They are answered once it has. */
const onClientRequestBeforeStart = {
  TrainingRequested: { actions: 'subscribeClient' },
  TrainingFollowed: { actions: 'subscribeClient' },
} as const;

/** Chooses the leader's next state from what the committee has committed. */
const toNextState = [
  { guard: 'sitesMustEvaluate', target: 'awaitingSites' },
  { guard: 'deliveryIsDue', target: 'delivering' },
  { guard: 'isStopped', target: 'stopped' },
  { guard: 'hasFinishedRounds', target: 'evaluatingLast' },
  { guard: 'shouldStop', target: 'stopping' },
  { guard: 'hasParticipants', target: 'collecting' },
  { guard: 'hasBegun', target: 'gathering' },
  { target: 'dormant' },
] as const;

const onSumAnswer = {
  guard: 'isAwaitedSumAnswer',
  target: 'summingSecurely',
  reenter: true,
  actions: 'receiveSumAnswer',
} as const;

/** The states of a leader. A plain round passes through `collecting`, `merging`, `replicating` and `choosing`. */
const leaderStates = {
  /** A new leader knows what earlier terms have committed only once its whole log is committed (Raft, §8). */
  settling: { on: onClientRequestBeforeStart, always: { guard: 'isLogCommitted', target: 'choosing' } },
  /** The leader reports the sites' newest committed evaluation if it has not yet, and chooses the next state. */
  choosing: { entry: 'reportSiteEvaluation', always: toNextState },
  /** Sites evaluate the newest model. Unless workers are selected, they train on it meanwhile. */
  awaitingSites: {
    on: onClientRequest,
    always: { guard: 'sitesHaveReported', target: 'committingEvaluation' },
    after: {
      roundTimeout: [
        { guard: 'workersStillCompute', target: 'awaitingSites', reenter: true },
        { target: 'committingEvaluation' },
      ],
    },
  },
  committingEvaluation: {
    entry: 'proposeEvaluation',
    on: onClientRequest,
    always: { guard: 'evaluationIsCommitted', target: 'choosing' },
  },
  /** The leader delivers the final model to the sites before it tells the clients that the training has ended. */
  delivering: {
    on: onClientRequest,
    always: { guard: 'sitesHaveReported', target: 'choosing', actions: 'endDelivery' },
    after: {
      roundTimeout: [
        { guard: 'sitesStillCompare', target: 'delivering', reenter: true },
        { target: 'choosing', actions: 'endDelivery' },
      ],
    },
  },
  /** The training begins only when a client asks for it. */
  dormant: {
    on: {
      TrainingRequested: { target: 'initializing', actions: 'subscribeClient' },
      TrainingFollowed: { target: 'initializing', actions: 'subscribeClient' },
    },
  },
  initializing: {
    entry: 'computeInitialModel',
    on: {
      ...onClientRequestBeforeStart,
      computed: { guard: 'isInitialModelTask', target: 'beginning', actions: 'proposeInitialModel' },
      computeFailed: { guard: 'isInitialModelTask', target: 'givingUp', actions: 'stopOrStepDown' },
    },
  },
  beginning: {
    on: onClientRequestBeforeStart,
    always: { guard: 'hasBegun', target: 'gathering', actions: 'announceStart' },
  },
  /** The leader waits for all workers to ask to join, so that the data is divided among all of them. */
  gathering: {
    on: onClientRequest,
    always: [
      { guard: 'shouldStop', target: 'stopping' },
      { guard: 'allWorkersAskedToJoin', target: 'admitting' },
    ],
    after: { joinTimeout: { target: 'shorthanded' } },
  },
  /** Some workers did not ask to join in time, so a quorum of the workers is now enough to begin. */
  shorthanded: {
    entry: ['stopIfAllWorkersLeft', 'warnOfAbsentSites'],
    on: onClientRequest,
    always: [
      { guard: 'shouldStop', target: 'stopping' },
      { guard: 'enoughWorkersAskedToJoin', target: 'admitting' },
    ],
  },
  admitting: {
    entry: 'admitJoiningWorkers',
    on: onClientRequest,
    always: { guard: 'hasParticipants', target: 'collecting' },
  },
  /** A round is open, and the leader waits for a complete part from each serving member. */
  collecting: {
    on: onClientRequest,
    always: [
      { guard: 'shouldStop', target: 'stopping' },
      { guard: 'secureSumIsDue', target: 'summingSecurely', actions: 'beginSecureSum' },
      { guard: 'roundIsComplete', target: 'merging' },
      { guard: 'selectionIsDue', target: 'selecting' },
    ],
    after: {
      roundTimeout: [{ guard: 'workersStillCompute', target: 'collecting', reenter: true }, { target: 'overdue' }],
    },
  },
  /** The round has timed out, so the leader asks the members for the updates that they have so far. */
  overdue: {
    entry: 'requestParts',
    on: onClientRequest,
    always: [
      { guard: 'shouldStop', target: 'stopping' },
      { guard: 'secureSumIsDueAfterTimeout', target: 'summingSecurely', actions: 'beginSecureSum' },
      { guard: 'roundIsComplete', target: 'merging' },
      { guard: 'partRequestIsAnswered', target: 'merging' },
      { guard: 'replacementsAreDue', target: 'selecting' },
    ],
    after: { requestAgain: { target: 'overdue', reenter: true } },
  },
  selecting: {
    entry: 'selectWorkers',
    on: {
      ...onClientRequest,
      computed: [
        { guard: 'selectedEnoughWorkers', target: 'replicating', actions: 'proposeSelection' },
        { guard: 'isSelectionTask', target: 'lackingWorkers', actions: 'handleTooFewSelected' },
      ],
      computeFailed: { guard: 'isSelectionTask', target: 'givingUp', actions: 'stopOrStepDown' },
    },
  },
  /** Workers exchange keys before a round, or help to unmask its sum. Each answer restarts the time-out. */
  summingSecurely: {
    on: {
      ...onClientRequest,
      SumAnswered: onSumAnswer,
      SumDeclined: onSumAnswer,
      vaultDone: { actions: 'continueSecureSum' },
      vaultRefused: { actions: 'continueSecureSum' },
    },
    always: [
      { guard: 'shouldStop', target: 'stopping' },
      { guard: 'sumIsUnmasked', target: 'merging' },
      { guard: 'sumIsProposed', target: 'replicating' },
      { guard: 'noSecureSumInProgress', target: 'lackingWorkers' },
    ],
    after: { stepTimeout: { target: 'summingSecurely', reenter: true, actions: 'handleSumStepTimeout' } },
  },
  /** No further worker can be selected now. The leader waits for one to become available, or for a straggler. */
  lackingWorkers: { on: onClientRequest, after: { selectAgain: 'collecting' } },
  merging: {
    entry: 'merge',
    on: {
      ...onClientRequest,
      computed: [
        { guard: 'firstMergeIsEmpty', target: 'stopping', actions: 'stopForEmptyMerge' },
        { guard: 'mergeNeedsMetrics', actions: 'computeMergeMetrics' },
        { guard: 'mergeMatchesParts', target: 'replicating', actions: 'proposeRound' },
        { guard: 'isMergeTask', target: 'stopping', actions: 'stopForWrongMerge' },
      ],
      computeFailed: [
        { guard: 'onlyEvaluationFailed', target: 'replicating', actions: 'proposeRound' },
        { guard: 'isMergeTask', target: 'givingUp', actions: 'stopOrStepDown' },
      ],
    },
  },
  /**
   * A task that the round needs has failed. The leader leaves this state in the same step: it stops the training if the
   * failure would recur, and has stepped down otherwise.
   */
  givingUp: { always: { guard: 'shouldStop', target: 'stopping' } },
  /** The leader waits until the committee has committed its proposal. */
  replicating: { on: onClientRequest, always: { guard: 'noProposalPending', target: 'choosing' } },
  evaluatingLast: { on: onClientRequest, always: { guard: 'isFinalModelEvaluated', target: 'finished' } },
  finished: {
    entry: 'announceFinish',
    on: {
      TrainingRequested: { actions: 'replyFinished' },
      TrainingFollowed: { actions: 'replyFinished' },
      StopRequested: { actions: 'replyFinished' },
    },
  },
  stopping: {
    entry: 'proposeStop',
    on: onClientRequest,
    always: [
      { guard: 'deliveryIsDue', target: 'delivering' },
      { guard: 'isStopped', target: 'stopped' },
    ],
  },
  stopped: {
    entry: 'announceStop',
    on: {
      TrainingRequested: { actions: 'replyStopped' },
      TrainingFollowed: { actions: 'replyStopped' },
      StopRequested: { actions: 'replyStopped' },
    },
  },
} as const;

const leadRegion = {
  initial: 'elsewhere',
  states: {
    /** Another member leads, or none does. */
    elsewhere: {
      on: {
        TrainingRequested: { actions: 'redirectToLeader' },
        TrainingFollowed: { actions: 'redirectToLeader' },
        StopRequested: { actions: 'redirectToLeader' },
      },
      always: { guard: 'leadsNow', target: 'here' },
    },
    here: { initial: 'settling', always: { guard: 'leadsNoMore', target: 'elsewhere' }, states: leaderStates },
  },
} as const;

/** Makes the chart. As in the worker's (../worker/chart.ts), only its guards and actions can be renamed. */
export function aggregatorChart() {
  return aggregatorSetup().createMachine({
    id: 'aggregator',
    type: 'parallel',
    context: ({ input }) => firstAggregatorContext(input),
    on: {
      ...siteTransitions,
      JoinRequested: { actions: ['handleJoinRequest', 'forgetModelDelivery'] },
      JoinConfirmed: { actions: 'handleJoinConfirmation' },
      HeartbeatSent: { actions: 'handleHeartbeat' },
      WorkerLeft: { actions: 'removeWorker' },
      DeviceReported: { actions: 'recordDeviceReport' },
      UpdateSubmitted: { actions: 'receiveUpdate' },
      UpdateClaimed: { actions: 'receiveWitnessClaim' },
      ClaimReported: { actions: 'handleMismatchReport' },
      PartRequested: { actions: 'recordPartRequest' },
      PartOffered: { actions: 'receivePart' },
      ResultDisputed: { actions: 'stopForDispute' },
      UpdatesRequested: { actions: 'sendRequestedUpdates' },
      UpdatesSent: { actions: 'receiveFetchedUpdates' },
      RemovalRequested: { actions: 'handleRemovalRequest' },
      NodeStranded: { actions: 'probeStrandedNode' },
      ReachConfirmed: { actions: 'endProbe' },
      ServingDeclined: { actions: 'bypassDecliningMember' },
      SumAnswered: { actions: 'recordLateSumAnswer' },
      SumDeclined: { actions: 'recordLateSumAnswer' },
      rosterChanged: { actions: 'followRoster' },
      linkDown: { actions: 'handleLostLink' },
      sendRefused: { actions: 'handleLostLink' },
      saved: { guard: 'isCommitteeSave', actions: 'confirmRaftSave' },
      computed: [
        // A task has cut workers' shards out of the data set, or has written or read a long list of workers.
        { guard: 'isShardTask', actions: 'distributeShards' },
        { guard: 'isListTask', actions: 'applyListResult' },
      ],
      computeFailed: [
        { guard: 'isShardTask', actions: 'handleFailedShardTask' },
        { guard: 'isListTask', actions: 'handleFailedListTask' },
      ],
    },
    states: {
      presence: presenceRegion<AggregatorContext, AggregatorEvent>(),
      seat: seatRegion,
      disk: diskRegion,
      verify: verifyRegion,
      serve: serveRegion,
      watch: watchRegion,
      evaluate: evaluateRegion,
      lead: leadRegion,
    },
  });
}

/** The active state of each region that the invariants below compare with the context. */
interface Regions {
  readonly seat: string;
  readonly verify: string;
  readonly serve: string;
  readonly evaluate: string;
  readonly lead: 'elsewhere' | { readonly here: string };
}

/** States of a leader whose training has its first model. */
const statesWithModel: ReadonlySet<string> = new Set([
  'gathering',
  'shorthanded',
  'admitting',
  'collecting',
  'overdue',
  'merging',
  'replicating',
  'evaluatingLast',
  'finished',
  'selecting',
  'lackingWorkers',
  'summingSecurely',
]);
/** States of a leader whose training has no model yet. */
const statesWithoutModel: ReadonlySet<string> = new Set(['dormant', 'initializing', 'beginning']);

/** States in which a leader waits for other nodes, and which it leaves at once if the training must stop. */
const waitingStates: ReadonlySet<string> = new Set(['gathering', 'shorthanded', 'collecting', 'overdue']);

const invariant = (name: string, holds: (regions: Regions, context: AggregatorContext) => boolean): ChartAgreement => ({
  name,
  holds: holds as unknown as ChartAgreement['holds'],
});

/** The state within `lead.here`; undefined if this member does not lead. */
const stateOfLead = ({ lead }: Regions): string | undefined => (typeof lead === 'string' ? undefined : lead.here);

/**
 * Invariants between the chart's states and its context, checked after every step.
 *
 * The protocols compute plain values, and the chart follows them through its guards. A wrong guard leaves the chart in
 * a stale state, with the wrong timers and entry actions. Later steps often repair that, so only these checks reveal
 * it. They concern one node; the committee's properties are in protocols/learning/round-commit.
 */
export const aggregatorInvariants: readonly ChartAgreement[] = [
  invariant(
    // The region `seat` shows the Raft role that the member's Raft state has.
    "the seat is where the committee's protocol stands",
    ({ seat }, { agreement: { standing } }) => seat === standing || seat === 'restoring',
  ),
  invariant(
    // The region `lead` is in `here` exactly while Raft says that this member leads.
    'the member that leads is in the lead',
    ({ lead }, context) => (typeof lead !== 'string') === leads(context),
  ),
  invariant(
    'an entry is recomputed exactly while the chart waits for it',
    ({ verify }, { verifying }) => (verify === 'verifying') === (verifying !== null),
  ),
  invariant(
    'a part is made exactly while the chart waits for it',
    ({ serve }, { making }) => (serve === 'summing') === (making !== null),
  ),
  invariant(
    'a merge is under way exactly while the leader waits for it',
    (regions, { merging }) => (stateOfLead(regions) === 'merging') === (merging !== null),
  ),
  // The leader's state fits the committed ledger: whether the training has begun, has all its rounds, or has stopped.
  invariant('a leader is as far as the training that was decided', (regions, context) => {
    const state = stateOfLead(regions);
    const { ledger } = context;
    if (state === undefined || state === 'settling') return true;
    // The step that enters `givingUp` also leaves it.
    if (state === 'givingUp') return false;
    if (state === 'stopped') return ledger.stopReason !== null;
    if (state === 'stopping') return context.stopReason !== null;
    if (waitingStates.has(state) && context.stopReason !== null) return false;
    if (state === 'finished' || state === 'evaluatingLast') return hasAllRounds(context);
    if (statesWithoutModel.has(state)) return ledger.model === null;
    return !statesWithModel.has(state) || (ledger.model !== null && !isOver(context));
  }),
];
