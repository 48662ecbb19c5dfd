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
      always: { guard: 'nothingIsVerified', target: 'idle' },
      on: {
        computed: { guard: 'isVerification', actions: 'takeVerification' },
        computeFailed: { guard: 'isVerification', target: 'pausing', actions: 'failVerification' },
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
      always: { guard: 'nothingIsMade', target: 'collecting' },
      on: {
        computed: { guard: 'isPart', actions: 'takePart' },
        computeFailed: { guard: 'isPart', target: 'pausing', actions: 'giveUpPart' },
      },
    },
    pausing: { after: { computeAgain: 'collecting' } },
  },
} as const;

const watchRegion = {
  initial: 'watching',
  states: { watching: { after: { watchEvery: { target: 'watching', reenter: true, actions: 'lookAround' } } } },
} as const;

const evaluateRegion = {
  initial: 'idle',
  states: {
    idle: { always: { guard: 'evaluationIsDue', target: 'evaluating', actions: 'evaluate' } },
    evaluating: {
      on: {
        computed: { guard: 'isEvaluation', target: 'idle', actions: 'reportRound' },
        computeFailed: { guard: 'isEvaluation', target: 'pausing', actions: 'reportRound' },
      },
    },
    pausing: { after: { computeAgain: 'idle' } },
  },
} as const;

/** The transitions for a client's requests during the training. `Follower` means such a client, not a Raft role. */
const welcome = {
  TrainingRequested: { actions: 'welcomeFollower' },
  TrainingFollowed: { actions: 'welcomeFollower' },
  StopRequested: { actions: 'noteStop' },
} as const;

/** The transitions for a client's requests before the training has begun. They are answered once it has. */
const notedUntilBegun = {
  TrainingRequested: { actions: 'noteFollower' },
  TrainingFollowed: { actions: 'noteFollower' },
} as const;

/** Chooses the next state from the committed state. */
const next = [
  { guard: 'sitesMustEvaluate', target: 'awaitingSites' },
  { guard: 'deliveryIsDue', target: 'delivering' },
  { guard: 'isStopped', target: 'stopped' },
  { guard: 'isFinished', target: 'evaluatingLast' },
  { guard: 'stopIsAsked', target: 'stopping' },
  { guard: 'somebodyTakesPart', target: 'collecting' },
  { guard: 'hasBegun', target: 'gathering' },
  { target: 'dormant' },
] as const;

const awaitedAnswer = {
  guard: 'isAwaitedAnswer',
  target: 'summingSecurely',
  reenter: true,
  actions: 'takeAnswer',
} as const;

/** The states of a leader. A plain round passes through `collecting`, `merging`, `replicating` and `choosing`. */
const leading = {
  /** A new leader knows what earlier terms have committed only once its whole log is committed (Raft, §8). */
  settling: { on: notedUntilBegun, always: { guard: 'isSettled', target: 'choosing' } },
  /** Reports the sites' newest committed evaluation unless this member has done so, and chooses the next state. */
  choosing: { entry: 'reportPooled', always: next },
  /** Sites evaluate the newest model. Unless workers are selected, they train on it meanwhile. */
  awaitingSites: {
    on: welcome,
    always: { guard: 'sitesHaveReported', target: 'committingEvaluation' },
    after: {
      roundTimeout: [
        { guard: 'workContinues', target: 'awaitingSites', reenter: true },
        { target: 'committingEvaluation' },
      ],
    },
  },
  committingEvaluation: {
    entry: 'proposeEvaluation',
    on: welcome,
    always: { guard: 'evaluationIsCommitted', target: 'choosing' },
  },
  /** Clients hear of the end only when the sites have the model. */
  delivering: {
    on: welcome,
    always: { guard: 'sitesHaveReported', target: 'choosing', actions: 'endDelivery' },
    after: {
      roundTimeout: [
        { guard: 'comparisonContinues', target: 'delivering', reenter: true },
        { target: 'choosing', actions: 'endDelivery' },
      ],
    },
  },
  /** Nothing begins before a client asks. */
  dormant: {
    on: {
      TrainingRequested: { target: 'initializing', actions: 'noteFollower' },
      TrainingFollowed: { target: 'initializing', actions: 'noteFollower' },
    },
  },
  initializing: {
    entry: 'computeFirstWeights',
    on: {
      ...notedUntilBegun,
      computed: { guard: 'isFirstWeights', target: 'beginning', actions: 'proposeBeginning' },
      computeFailed: { guard: 'isFirstWeights', target: 'givingUp', actions: 'noteFailure' },
    },
  },
  beginning: { on: notedUntilBegun, always: { guard: 'hasBegun', target: 'gathering', actions: 'tellStarted' } },
  /** The leader waits for all workers to ask to join, so that the data is divided among all of them. */
  gathering: {
    on: welcome,
    always: [
      { guard: 'stopIsAsked', target: 'stopping' },
      { guard: 'everybodyApplied', target: 'admitting' },
    ],
    after: { joinTimeout: { target: 'shorthanded' } },
  },
  /** Some workers did not come in time, so a quorum of them is now enough to begin. */
  shorthanded: {
    entry: ['noteAbandoned', 'noteAbsentSites'],
    on: welcome,
    always: [
      { guard: 'stopIsAsked', target: 'stopping' },
      { guard: 'enoughApplied', target: 'admitting' },
    ],
  },
  admitting: { entry: 'admitApplicants', on: welcome, always: { guard: 'somebodyTakesPart', target: 'collecting' } },
  /** A round is open, and the leader waits for a complete part from each serving member. */
  collecting: {
    on: welcome,
    always: [
      { guard: 'stopIsAsked', target: 'stopping' },
      { guard: 'sumIsDue', target: 'summingSecurely', actions: 'beginSum' },
      { guard: 'roundIsComplete', target: 'merging' },
      { guard: 'selectionIsDue', target: 'selecting' },
    ],
    after: { roundTimeout: [{ guard: 'workContinues', target: 'collecting', reenter: true }, { target: 'overdue' }] },
  },
  /** The round has timed out, so the leader asks the members for the updates that they have so far. */
  overdue: {
    entry: 'requestParts',
    on: welcome,
    always: [
      { guard: 'stopIsAsked', target: 'stopping' },
      { guard: 'overdueSumIsDue', target: 'summingSecurely', actions: 'beginSum' },
      { guard: 'roundIsComplete', target: 'merging' },
      { guard: 'requestIsAnswered', target: 'merging' },
      { guard: 'replacementsAreDue', target: 'selecting' },
    ],
    after: { requestAgain: { target: 'overdue', reenter: true } },
  },
  selecting: {
    entry: 'select',
    on: {
      ...welcome,
      computed: [
        { guard: 'drawFoundWorkers', target: 'replicating', actions: 'proposeSelection' },
        { guard: 'isDraw', target: 'lackingWorkers', actions: 'noteFruitlessDraw' },
      ],
      computeFailed: { guard: 'isDraw', target: 'givingUp', actions: 'noteFailure' },
    },
  },
  /** Workers exchange keys before a round, or help to unmask its sum. Each answer restarts the time-out. */
  summingSecurely: {
    on: {
      ...welcome,
      SumAnswered: awaitedAnswer,
      SumDeclined: awaitedAnswer,
      vaultDone: { actions: 'takeProgress' },
      vaultRefused: { actions: 'takeProgress' },
    },
    always: [
      { guard: 'stopIsAsked', target: 'stopping' },
      { guard: 'sumIsUnmasked', target: 'merging' },
      { guard: 'sumIsProposed', target: 'replicating' },
      { guard: 'nothingIsSummed', target: 'lackingWorkers' },
    ],
    after: { stepTimeout: { target: 'summingSecurely', reenter: true, actions: 'timeOutStep' } },
  },
  /** No more workers can be selected now: some may become available, or missing ones may still deliver. */
  lackingWorkers: { on: welcome, after: { selectAgain: 'collecting' } },
  merging: {
    entry: 'merge',
    on: {
      ...welcome,
      computed: [
        { guard: 'firstMergeIsEmpty', target: 'stopping', actions: 'noteEmptyMerge' },
        { guard: 'assessmentIsDue', actions: 'assess' },
        { guard: 'mergeAddsUp', target: 'replicating', actions: 'proposeRound' },
        { guard: 'isMerge', target: 'stopping', actions: 'noteWrongMerge' },
      ],
      computeFailed: [
        { guard: 'onlyEvaluationFailed', target: 'replicating', actions: 'proposeRound' },
        { guard: 'isMerge', target: 'givingUp', actions: 'noteFailure' },
      ],
    },
  },
  /**
   * An essential task failed. This state is transient: a permanent failure stops the training; otherwise the member has
   * stepped down.
   */
  givingUp: { always: { guard: 'stopIsAsked', target: 'stopping' } },
  /** The leader waits until the committee has committed its proposal. */
  replicating: { on: welcome, always: { guard: 'nothingIsProposed', target: 'choosing' } },
  evaluatingLast: { on: welcome, always: { guard: 'lastIsEvaluated', target: 'finished' } },
  finished: {
    entry: 'tellAllFinished',
    on: {
      TrainingRequested: { actions: 'tellFinished' },
      TrainingFollowed: { actions: 'tellFinished' },
      StopRequested: { actions: 'tellFinished' },
    },
  },
  stopping: {
    entry: 'proposeStop',
    on: welcome,
    always: [
      { guard: 'deliveryIsDue', target: 'delivering' },
      { guard: 'isStopped', target: 'stopped' },
    ],
  },
  stopped: {
    entry: 'tellAllStopped',
    on: {
      TrainingRequested: { actions: 'tellStopped' },
      TrainingFollowed: { actions: 'tellStopped' },
      StopRequested: { actions: 'tellStopped' },
    },
  },
} as const;

const leadRegion = {
  initial: 'elsewhere',
  states: {
    /** Another member leads, or none does. */
    elsewhere: {
      on: {
        TrainingRequested: { actions: 'sendToLeader' },
        TrainingFollowed: { actions: 'sendToLeader' },
        StopRequested: { actions: 'sendToLeader' },
      },
      always: { guard: 'leadsNow', target: 'here' },
    },
    here: { initial: 'settling', always: { guard: 'leadsNoMore', target: 'elsewhere' }, states: leading },
  },
} as const;

export function aggregatorChart() {
  return aggregatorSetup().createMachine({
    id: 'aggregator',
    type: 'parallel',
    context: ({ input }) => firstAggregatorContext(input),
    on: {
      ...siteTransitions,
      JoinRequested: { actions: ['takeApplicant', 'forgetReceipt'] },
      JoinConfirmed: { actions: 'takeConfirmation' },
      HeartbeatSent: { actions: 'hearHeartbeat' },
      WorkerLeft: { actions: 'letGo' },
      DeviceReported: { actions: 'takeDeviceReport' },
      UpdateSubmitted: { actions: 'takeUpdate' },
      UpdateClaimed: { actions: 'takeClaim' },
      ClaimReported: { actions: 'takeReport' },
      PartRequested: { actions: 'noteRequest' },
      PartOffered: { actions: 'takeOffer' },
      UpdatesRequested: { actions: 'giveUpdates' },
      UpdatesSent: { actions: 'takeUpdates' },
      RemovalRequested: { actions: 'takeRemoval' },
      NodeStranded: { actions: 'takeStranded' },
      ReachConfirmed: { actions: 'takeProbeAnswer' },
      ServingDeclined: { actions: 'takeDecline' },
      SumAnswered: { actions: 'noteLateAnswer' },
      SumDeclined: { actions: 'noteLateAnswer' },
      rosterChanged: { actions: 'followRoster' },
      linkDown: { actions: 'noteLostLink' },
      sendRefused: { actions: 'noteLostLink' },
      saved: { guard: 'isCommitteeSave', actions: 'takeSave' },
      computed: [
        // A task has cut workers' shards out of the data set, or has written or read a long list of workers.
        { guard: 'isCutEvent', actions: 'takeShare' },
        { guard: 'isListing', actions: 'takeList' },
      ],
      computeFailed: [
        { guard: 'isCutEvent', actions: 'noteUncut' },
        { guard: 'isListing', actions: 'noteUnlisted' },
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
const onceBegun: ReadonlySet<string> = new Set([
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
const untilBegun: ReadonlySet<string> = new Set(['dormant', 'initializing', 'beginning']);

/** States of a leader that waits for others, and stops at once when that is asked. */
const waiting: ReadonlySet<string> = new Set(['gathering', 'shorthanded', 'collecting', 'overdue']);

const agreement = (name: string, holds: (regions: Regions, context: AggregatorContext) => boolean): ChartAgreement => ({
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
export const aggregatorAgreements: readonly ChartAgreement[] = [
  agreement(
    // The region `seat` shows the member's Raft role. `context.agreement` is Raft's state, not a `ChartAgreement`.
    "the seat is where the committee's protocol stands",
    ({ seat }, { agreement: { standing } }) => seat === standing || seat === 'restoring',
  ),
  agreement(
    // The region `lead` is in `here` exactly while Raft says that this member leads.
    'the member that leads is in the lead',
    ({ lead }, context) => (typeof lead !== 'string') === leads(context),
  ),
  agreement(
    'an entry is recomputed exactly while the chart waits for it',
    ({ verify }, { verifying }) => (verify === 'verifying') === (verifying !== null),
  ),
  agreement(
    'a part is made exactly while the chart waits for it',
    ({ serve }, { making }) => (serve === 'summing') === (making !== null),
  ),
  agreement(
    'a merge is under way exactly while the leader waits for it',
    (regions, { merging }) => (stateOfLead(regions) === 'merging') === (merging !== null),
  ),
  // The leader's state fits the committed ledger: whether the training has begun, has all its rounds, or has stopped.
  agreement('a leader is as far as the training that was decided', (regions, context) => {
    const state = stateOfLead(regions);
    const { ledger } = context;
    if (state === undefined || state === 'settling') return true;
    // The step that enters `givingUp` also leaves it.
    if (state === 'givingUp') return false;
    if (state === 'stopped') return ledger.stopReason !== null;
    if (state === 'stopping') return context.stopReason !== null;
    if (waiting.has(state) && context.stopReason !== null) return false;
    if (state === 'finished' || state === 'evaluatingLast') return hasAllRounds(context);
    if (untilBegun.has(state)) return ledger.model === null;
    return !onceBegun.has(state) || (ledger.model !== null && !isOver(context));
  }),
];
