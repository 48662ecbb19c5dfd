/**
 * A worker without rounds: it trains on the model that it is given, sends the change, and waits for the verdict on it.
 * It saves each result before it sends it, so that after a restart it can still learn which residual of error feedback
 * is the right one.
 */
import { defineRole, roleSetup } from '../../authoring/actors/define.ts';
import { retryDelayMs } from '../../authoring/actors/delays.ts';
import { stepActions } from '../../authoring/actors/step-actions.ts';
import type { StartInput } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { Step } from '../../kernel/step.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import type { TrainResult } from '../../ml/tasks/local-training.ts';
import { asynchronousOptionsOf, type AsynchronousOptions } from '../../protocols/asynchronous/options.ts';
import { asynchronousProtocol } from '../../protocols/asynchronous/protocol.ts';
import { countsOf, resultIn, resultKey, type Carried, type SavedResult } from '../../protocols/asynchronous/records.ts';
import {
  compressCommand,
  shardCommand,
  type Compressed,
  type OwnShard,
} from '../../protocols/learning/learner/commands.ts';
import {
  checkSiteFits,
  checkUpdate,
  ownShardOf,
  observeUpdateRelease,
  requestTraining,
  startLearner,
  type LocalState,
} from '../../protocols/learning/learner/local-learner.ts';
import { taskFailed } from '../../protocols/learning/learner/observations.ts';
import { localLearnerProtocol } from '../../protocols/learning/learner/protocol.ts';
import { endsRevocation } from '../../protocols/learning/learner/row-access.ts';
import { answersScore } from '../../protocols/learning/private-training/site-score.ts';
import { spendingOf } from '../../protocols/learning/private-training/spending.ts';
import { learnerRole, learnerTasks } from '../learning/learner-role.ts';
import { spoilUpdateTask } from './adversaries.ts';
import type { EventOf, AsynchronousEvent, AsynchronousStep } from './step.ts';
import * as site from './worker-site.ts';

export interface Worker {
  readonly self: NodeId;
  readonly server: NodeId;
  readonly options: AsynchronousOptions;
  shard: BlobRef | null;
  carried: Carried;
  /** How many results it has made, which decides its next batches. */
  turn: number;
  /** The last assignment that it took or gave up. */
  assignment: number;
  version: number;
  /** The result that has no verdict yet. */
  result: SavedResult | null;
  /** How often this incarnation has sent that result. */
  copies: number;
  /** Questions since the last answer, and failed tasks since the last result. */
  questions: number;
  failures: number;
  /** These two exist only with sites, noise or consents. */
  local?: LocalState;
  site?: site.SiteState;
}

type WorkerStep = AsynchronousStep<Worker>;
type Given = { readonly context: Worker; readonly event: AsynchronousEvent };

/** A worker whose training keeps failing fetches a model at most once in this many of its longest waits. */
const restsMax = 8;

function workerOf({ self, config }: StartInput): Worker {
  const known = config['known'] as Readonly<Record<string, readonly NodeId[]>>;
  const options = asynchronousOptionsOf(config);
  const { local } = startLearner(config, options);
  return {
    self,
    server: known['parameter-server']![0]!,
    options,
    shard: ownShardOf(options)?.shard ?? null,
    carried: { residual: null, state: null },
    turn: 0,
    assignment: 0,
    version: 0,
    result: null,
    copies: 0,
    questions: 0,
    failures: 0,
    ...(local && { local, site: site.firstSiteState }),
  };
}

function restore(step: WorkerStep, event: EventOf<'restored'>): void {
  const result = resultIn(event.records);
  if (result !== null) step.set({ result, turn: result.turn, assignment: result.assignment });
  if (step.state.site === undefined) return;

  site.passToLearner(step, event);
  site.leaveIfFinal(step, checkSiteFits(step));
  site.answerServer(step);
}

function request(step: WorkerStep): void {
  const { state } = step;
  step.set({ questions: state.questions + 1 });
  step.send(state.server, { kind: 'AssignmentRequested', after: state.assignment });
}

function train(step: WorkerStep, { message }: EventOf<'AssignmentGiven'>): void {
  const { assignment, version, weights } = message;
  const { options, shard, turn, carried } = step.state;
  const { state } = carried;
  step.set({ assignment, version });
  const strategyInput = { ...(options.strategy && { strategy: options.strategy }), ...(state && { kept: { state } }) };
  step.observe('assignment-taken', { assignment, version });
  requestTraining(step, 'train', { weights, shard, round: version + 1, turn: turn + 1, input: strategyInput });
}

function holdResult(step: WorkerStep, event: EventOf<'computed'>): void {
  const { update, kept, samples } = event.result as TrainResult;
  const { assignment, version, turn, carried, options, local } = step.state;
  site.leaveIfFinal(step, checkUpdate(step, { samples }));

  const counts = { ...(options.sites && { samples }), ...(options.privacy && spendingOf(local!)) };
  const ifCounted = { ...carried, state: kept?.state ?? null };
  step.set({ result: { assignment, version, update, turn: turn + 1, ifCounted, ifDiscarded: carried, ...counts } });
}

function compress(step: WorkerStep): void {
  const { options, self: worker, result, carried } = step.state;
  const { residual } = carried;
  step.issue(compressCommand(options, 'compress', { update: result!.update, residual, worker, round: result!.turn }));
}

function holdCompressed(step: WorkerStep, event: EventOf<'computed'>): void {
  const { update, residual = null } = event.result as Compressed;
  const result = step.state.result!;
  step.set({ result: { ...result, update, ifCounted: { ...result.ifCounted, residual } } });
}

function submit(step: WorkerStep): void {
  const { state } = step;
  const { assignment, version, update, samples = 0 } = state.result!;
  step.set({ copies: state.copies + 1, questions: 0 });
  observeUpdateRelease(step, { round: version + 1, to: state.server, update, samples });
  step.send(state.server, { kind: 'ResultSubmitted', assignment, version, update, ...countsOf(state.result!) });
}

function announce(step: WorkerStep): void {
  const { assignment, version, turn, ifCounted, ifDiscarded } = step.state.result!;
  step.set({ turn, copies: 0, failures: 0 });
  const residuals = ifCounted.residual && {
    residualBefore: ifDiscarded.residual?.blob ?? null,
    residualAfter: ifCounted.residual.blob,
  };
  step.observe('result-submitted', { assignment, version, ...residuals });
}

function query(step: WorkerStep): void {
  const { state } = step;
  step.set({ questions: state.questions + 1 });
  step.send(state.server, { kind: 'ResultQueried', assignment: state.result!.assignment, copies: state.copies });
}

/**
 * The server follows a first verdict with an assignment. After a query this one may be a repetition, which nothing
 * follows.
 */
function settle(step: WorkerStep, { message: { isCounted } }: EventOf<'ResultJudged'>): void {
  const result = step.state.result!;
  const hasQueried = step.state.questions > 0;
  step.set({ carried: isCounted ? result.ifCounted : result.ifDiscarded, result: null, questions: 0 });
  if (hasQueried) request(step);
}

function noteFailure(step: WorkerStep, { task, reason }: EventOf<'computeFailed'>): void {
  step.set({ failures: step.state.local?.unfinished?.isInterrupted ? 1 : step.state.failures + 1 });
  step.issue(taskFailed(task, reason, step.state.version + 1));
}

function giveBack(step: WorkerStep): void {
  step.set({ result: null, questions: 0 });
  step.send(step.state.server, { kind: 'AssignmentReturned', assignment: step.state.assignment });
}

const isFromServer = ({ context, event }: Given): boolean => 'from' in event && event.from === context.server;
/** The assignment that a message of the server is about. */
const assignmentIn = (given: Given): number | undefined =>
  isFromServer(given) && 'message' in given.event && 'assignment' in given.event.message
    ? given.event.message.assignment
    : undefined;
const isOfResult = (given: Given): boolean => assignmentIn(given) === given.context.assignment;

/** Whether a task's answer is that of an evaluation, which the root of the chart takes. */
const isOfEvaluation = ({ event }: Given): boolean => 'key' in event && event.key === site.evaluationKey;

const failing = {
  guard: 'isOfUpdate',
  target: 'resting',
  actions: ['noteFailure', 'takeFailedTraining', 'giveBack'],
} as const;
const leaving = { guard: 'isLeftOut', target: 'leftOut' } as const;
const submitting = { target: 'submitted', actions: ['announce', 'submit'] } as const;

const { actions } = stepActions((state: Worker, event: AsynchronousEvent): WorkerStep => new Step({ ...state }, event));

const machine = roleSetup<Worker, AsynchronousEvent>()
  .extend({
    delays: {
      retry: ({ context, event }) => retryDelayMs(context.options.retryAfter, context.questions, event.dice),
      rest: ({ context: { options, failures }, event }) =>
        Math.min(failures, restsMax) * retryDelayMs(options.retryAfter, failures, event.dice),
    },
    guards: {
      isFromServer,
      isOfResult,
      isOfEvaluation,
      isOfUpdate: (given) => !isOfEvaluation(given),
      isForSite: (given) => isFromServer(given) && given.context.site !== undefined,
      isForEvaluator: (given) => isFromServer(given) && given.context.options.sites !== undefined,
      isLeftOut: ({ context }) => context.local?.leftOut !== undefined,
      isTrainingRefused: ({ event }) => event.type === 'vaultRefused' && !endsRevocation(event) && !answersScore(event),
      needsShard: ({ context }) => ownShardOf(context.options) === null,
      isOfAnother: (given) => assignmentIn(given) !== undefined && !isOfResult(given),
      isLatestMissed: (given) =>
        isOfResult(given) && given.event.type === 'ResultMissed' && given.event.message.copies === given.context.copies,
      hasNoSamples: ({ event }) => event.type === 'computed' && (event.result as OwnShard).samples === 0,
      hasResult: ({ context }) => context.result !== null,
      compresses: ({ context }) => context.options.compression !== null,
    },
    actions: actions({
      restore,
      request,
      train,
      holdResult,
      compress,
      holdCompressed,
      announce,
      submit,
      query,
      settle,
      noteFailure,
      giveBack,
      passToLearner: (step, event: EventOf<'vaultDone' | 'vaultRefused' | 'operation'>) =>
        site.passToLearner(step, event),
      takeFailedTraining: site.takeFailedTraining,
      evaluate: site.evaluateAtSite,
      reportFigures: site.reportFigures,
      keepModel: site.keepModel,
      answerPoll: (step, { message }: EventOf<'SitePolled'>) => site.answerServer(step, message.poll),
      tellLeaving(step) {
        step.set({ result: null, questions: step.state.questions + 1 });
        site.answerServer(step);
      },
      cut: (step) => step.issue(shardCommand(step.state.options, 'shard', step.state.self)),
      holdShard: (step, { result }: EventOf<'computed'>) => step.set({ shard: (result as OwnShard).shard }),
      noteEmptyShard: (step) => step.issue(taskFailed('learning/cut-shard', 'its share of the data is empty', 1)),
      giveUp: (step, { message }: EventOf<'AssignmentPending'>) => step.set({ assignment: message.assignment }),
      saveResult: (step) => step.save(resultKey, step.state.result),
    }),
  })
  .createMachine({
    id: 'async-worker',
    context: ({ input }) => workerOf(input),
    initial: 'starting',
    on: {
      AssignmentsEnded: { guard: 'isFromServer', target: '.done' },
      LastModelGiven: { guard: 'isForSite', target: '.done', actions: 'keepModel' },
      SitePolled: { guard: 'isForSite', actions: 'answerPoll' },
      EvaluationAssigned: { guard: 'isForEvaluator', actions: 'evaluate' },
      computed: { guard: 'isOfEvaluation', actions: 'reportFigures' },
      computeFailed: { guard: 'isOfEvaluation', actions: 'reportFigures' },
      vaultDone: { actions: 'passToLearner' },
      vaultRefused: { actions: 'passToLearner' },
      operation: { actions: 'passToLearner' },
    },
    states: {
      starting: { on: { restored: { target: 'restored', actions: 'restore' } } },
      restored: {
        always: [
          leaving,
          { guard: 'needsShard', target: 'cutting' },
          { guard: 'hasResult', target: 'submitted', actions: 'query' },
          { target: 'asking', actions: 'request' },
        ],
      },
      cutting: {
        entry: 'cut',
        on: {
          computed: [
            { guard: 'hasNoSamples', target: 'done', actions: 'noteEmptyShard' },
            { guard: 'hasResult', target: 'submitted', actions: ['holdShard', 'query'] },
            { target: 'asking', actions: ['holdShard', 'request'] },
          ],
          computeFailed: { target: 'withoutShard', actions: 'noteFailure' },
        },
      },
      withoutShard: { after: { rest: 'cutting' } },
      asking: {
        after: { retry: { target: 'asking', reenter: true, actions: 'request' } },
        on: {
          AssignmentGiven: { guard: 'isOfAnother', target: 'training', actions: 'train' },
          AssignmentPending: { guard: 'isOfAnother', target: 'asking', reenter: true, actions: ['giveUp', 'request'] },
        },
      },
      training: {
        on: {
          computed: { guard: 'isOfUpdate', target: 'trained', actions: 'holdResult' },
          computeFailed: failing,
          vaultRefused: { guard: 'isTrainingRefused', target: 'resting', actions: ['passToLearner', 'giveBack'] },
        },
      },
      trained: { always: [leaving, { guard: 'compresses', target: 'compressing' }, { target: 'saving' }] },
      compressing: {
        entry: 'compress',
        on: { computed: { guard: 'isOfUpdate', target: 'saving', actions: 'holdCompressed' }, computeFailed: failing },
      },
      // Without its record a restart costs the worker its residual, and the server nothing.
      saving: { entry: 'saveResult', on: { saved: submitting, saveFailed: submitting } },
      submitted: {
        after: { retry: { target: 'submitted', reenter: true, actions: 'query' } },
        on: {
          ResultJudged: { guard: 'isOfResult', target: 'asking', actions: 'settle' },
          ResultMissed: { guard: 'isLatestMissed', target: 'submitted', reenter: true, actions: 'submit' },
        },
      },
      resting: { always: leaving, after: { rest: { target: 'asking', actions: 'request' } } },
      // The site repeats itself, because a server that has ended polls no more.
      leftOut: { entry: 'tellLeaving', after: { retry: { target: 'leftOut', reenter: true } } },
      done: { type: 'final' },
    },
  });

export const asyncWorker = defineRole({
  name: 'async-worker',
  about: 'Trains on its shard at its own pace, each time from the newest model of the parameter server.',
  machine,
  protocols: [asynchronousProtocol, localLearnerProtocol],
  knows: ['parameter-server'],
  // An old result has had its verdict, and its residual has been sent since.
  ...learnerRole('asynchronous', {
    about: 'asks for a new assignment, and starts without a result or a residual',
    omits: [resultKey],
  }),
  tasks: [...learnerTasks, spoilUpdateTask],
  concludes: true,
  ticks: true,
});
