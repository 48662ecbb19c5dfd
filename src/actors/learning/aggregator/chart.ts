/**
 * The aggregator's chart: a member of the committee, which serves workers and at times leads.
 *
 * Its parallel regions: `presence` announces it, `seat` is its Raft state, `disk` retries failed saves, `verify`
 * recomputes the leader's proposals, `serve` combines its own workers' updates into a part, `watch` detects silent
 * nodes, `evaluate` measures committed models, and `lead` runs the training, in the member that leads. Messages that
 * any member takes at any time are handled at the root.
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

/** A client asks while the training runs. */
const welcome = {
  TrainingRequested: { actions: 'welcomeFollower' },
  TrainingFollowed: { actions: 'welcomeFollower' },
  StopRequested: { actions: 'noteStop' },
} as const;

/** Client requests before the training has begun. */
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

const leading = {
  /** Waits until its whole log is committed: only then does a leader know what earlier terms committed (§8). */
  settling: { on: notedUntilBegun, always: { guard: 'isSettled', target: 'choosing' } },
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
    after: { roundTimeout: { target: 'choosing', actions: 'endDelivery' } },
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
  gathering: {
    on: welcome,
    always: [
      { guard: 'stopIsAsked', target: 'stopping' },
      { guard: 'everybodyApplied', target: 'admitting' },
    ],
    after: { joinTimeout: { target: 'shorthanded' } },
  },
  shorthanded: {
    entry: ['noteAbandoned', 'noteAbsentSites'],
    on: welcome,
    always: [
      { guard: 'stopIsAsked', target: 'stopping' },
      { guard: 'enoughApplied', target: 'admitting' },
    ],
  },
  admitting: { entry: 'admitApplicants', on: welcome, always: { guard: 'somebodyTakesPart', target: 'collecting' } },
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
  /** Exchanges keys before a round, or unmasks its sum. Each answer restarts the time-out. */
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

/** The regions that are compared, as the chart has them. */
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
/** States of a leader before its training has one. */
const untilBegun: ReadonlySet<string> = new Set(['dormant', 'initializing', 'beginning']);

/** States of a leader that waits for others, and stops at once when that is asked. */
const waiting: ReadonlySet<string> = new Set(['gathering', 'shorthanded', 'collecting', 'overdue']);

const agreement = (name: string, holds: (regions: Regions, context: AggregatorContext) => boolean): ChartAgreement => ({
  name,
  holds: holds as unknown as ChartAgreement['holds'],
});

/** The state of a leader; undefined elsewhere. */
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
    "the seat is where the committee's protocol stands",
    ({ seat }, { agreement: { standing } }) => seat === standing || seat === 'restoring',
  ),
  agreement(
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
  agreement('a leader is as far as the training that was decided', (regions, context) => {
    const state = stateOfLead(regions);
    const { ledger } = context;
    if (state === undefined || state === 'settling') return true;
    if (state === 'givingUp') return false; // left in the very step that enters it
    if (state === 'stopped') return ledger.stopReason !== null;
    if (state === 'stopping') return context.stopReason !== null;
    if (waiting.has(state) && context.stopReason !== null) return false;
    if (state === 'finished' || state === 'evaluatingLast') return hasAllRounds(context);
    if (untilBegun.has(state)) return ledger.model === null;
    return !onceBegun.has(state) || (ledger.model !== null && !isOver(context));
  }),
];
