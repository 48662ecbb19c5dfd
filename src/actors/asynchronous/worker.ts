/**
 * A worker without rounds: it trains on the model that it is given, sends the change, and waits for the verdict on it.
 * It saves each result before it sends it, so that after a restart it can still learn which residual of error feedback
 * is the right one.
 */
import type { BlobRef } from '../../kernel/blobs.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { StartInput } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { TrainResult } from '../../ml/tasks/local-training.ts';
import type { AssignmentGiven } from '../../protocols/asynchronous/messages.ts';
import { asynchronousOptionsOf, type AsynchronousOptions } from '../../protocols/asynchronous/options.ts';
import { asynchronousProtocol } from '../../protocols/asynchronous/protocol.ts';
import { resultIn, resultKey, type Carried, type SavedResult } from '../../protocols/asynchronous/records.ts';
import {
  compressCommand,
  shardCommand,
  trainCommand,
  type Compressed,
  type OwnShard,
} from '../../protocols/learning/learner/commands.ts';
import { taskFailed } from '../../protocols/learning/learner/observations.ts';
import { defineRole, observe, roleSetup, save, send } from '../define.ts';
import { retryDelayMs } from '../delays.ts';
import { learnerTasks } from '../learning/learner-role.ts';
import { spoilUpdateTask } from './adversaries.ts';
import { stepOf, type AsynchronousEvent, type EventOf, type Step } from './steps.ts';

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
}

type Working = Step<Worker>;
type Given = { readonly context: Worker; readonly event: AsynchronousEvent };

/** A worker whose training keeps failing fetches a model at most once in this many of its longest waits. */
const restsMax = 8;

function workerOf({ self, config }: StartInput): Worker {
  const known = config['known'] as Readonly<Record<string, readonly NodeId[]>>;
  return {
    self,
    server: known['parameter-server']![0]!,
    options: asynchronousOptionsOf(config),
    shard: null,
    carried: { residual: null, state: null },
    turn: 0,
    assignment: 0,
    version: 0,
    result: null,
    copies: 0,
    questions: 0,
    failures: 0,
  };
}

function restore({ context }: Working, { records }: EventOf<'restored'>): void {
  const result = resultIn(records);
  if (result !== null) [context.result, context.turn, context.assignment] = [result, result.turn, result.assignment];
}

function request({ context, commands }: Working): void {
  context.questions += 1;
  commands.push(send(context.server, { kind: 'AssignmentRequested', after: context.assignment }));
}

function train({ context, commands }: Working, { message }: { readonly message: AssignmentGiven }): void {
  const [
    { assignment, version, weights },
    {
      options,
      self: worker,
      shard,
      turn,
      carried: { state },
    },
  ] = [message, context];
  [context.assignment, context.version] = [assignment, version];
  const command = trainCommand(options, 'train', { worker, weights, shard, round: version + 1, turn: turn + 1 });
  const ofStrategy = { ...(options.strategy && { strategy: options.strategy }), ...(state && { kept: { state } }) };
  commands.push(observe('assignment-taken', { assignment, version }), {
    ...command,
    input: { ...(command.input as ValueMap), ...ofStrategy },
  });
}

function holdResult({ context }: Working, event: EventOf<'computed'>): void {
  const [{ update, kept }, { assignment, version, turn, carried }] = [event.result as TrainResult, context];
  const ifCounted = { ...carried, state: kept?.state ?? null };
  context.result = { assignment, version, update, turn: turn + 1, ifCounted, ifDiscarded: carried };
}

function compress({
  context: {
    options,
    self: worker,
    result,
    carried: { residual },
  },
  commands,
}: Working): void {
  commands.push(
    compressCommand(options, 'compress', { update: result!.update, residual, worker, round: result!.turn }),
  );
}

function holdCompressed({ context }: Working, event: EventOf<'computed'>): void {
  const [{ update, residual = null }, result] = [event.result as Compressed, context.result!];
  context.result = { ...result, update, ifCounted: { ...result.ifCounted, residual } };
}

function submit({ context, commands }: Working): void {
  const { assignment, version, update } = context.result!;
  [context.copies, context.questions] = [context.copies + 1, 0];
  commands.push(send(context.server, { kind: 'ResultSubmitted', assignment, version, update }));
}

function announce({ context, commands }: Working): void {
  const { assignment, version, turn, ifCounted, ifDiscarded } = context.result!;
  [context.turn, context.copies, context.failures] = [turn, 0, 0];
  const residuals = ifCounted.residual && {
    residualBefore: ifDiscarded.residual?.blob ?? null,
    residualAfter: ifCounted.residual.blob,
  };
  commands.push(observe('result-submitted', { assignment, version, ...residuals }));
}

function query({ context, commands }: Working): void {
  context.questions += 1;
  commands.push(
    send(context.server, { kind: 'ResultQueried', assignment: context.result!.assignment, copies: context.copies }),
  );
}

/**
 * The server follows a first verdict with an assignment. After a query this one may be a repetition, which nothing
 * follows.
 */
function settle(step: Working, { message: { isCounted } }: EventOf<'ResultJudged'>): void {
  const { context } = step;
  const [result, hasQueried] = [context.result!, context.questions > 0];
  [context.carried, context.result, context.questions] = [isCounted ? result.ifCounted : result.ifDiscarded, null, 0];
  if (hasQueried) request(step);
}

function noteFailure({ context, commands }: Working, { task, reason }: EventOf<'computeFailed'>): void {
  context.failures += 1;
  commands.push(taskFailed(task, reason, context.version + 1));
}

function giveBack({ context, commands }: Working): void {
  [context.result, context.questions] = [null, 0];
  commands.push(send(context.server, { kind: 'AssignmentReturned', assignment: context.assignment }));
}

const isFromServer = ({ context, event }: Given): boolean => 'from' in event && event.from === context.server;
/** The assignment that a message of the server is about. */
const assignmentIn = (given: Given): number | undefined =>
  isFromServer(given) && 'message' in given.event && 'assignment' in given.event.message
    ? given.event.message.assignment
    : undefined;
const isOfResult = (given: Given): boolean => assignmentIn(given) === given.context.assignment;

const failing = { target: 'resting', actions: ['noteFailure', 'giveBack'] } as const;
const submitting = { target: 'submitted', actions: ['announce', 'submit'] } as const;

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
      isOfAnother: (given) => assignmentIn(given) !== undefined && !isOfResult(given),
      isLatestMissed: (given) =>
        isOfResult(given) && given.event.type === 'ResultMissed' && given.event.message.copies === given.context.copies,
      hasNoSamples: ({ event }) => event.type === 'computed' && (event.result as OwnShard).samples === 0,
      hasResult: ({ context }) => context.result !== null,
      compresses: ({ context }) => context.options.compression !== null,
    },
    actions: {
      restore: stepOf(restore),
      request: stepOf(request),
      train: stepOf<Worker, EventOf<'AssignmentGiven'>>(train),
      holdResult: stepOf(holdResult),
      compress: stepOf(compress),
      holdCompressed: stepOf(holdCompressed),
      announce: stepOf(announce),
      submit: stepOf(submit),
      query: stepOf(query),
      settle: stepOf(settle),
      noteFailure: stepOf(noteFailure),
      giveBack: stepOf(giveBack),
      cut: stepOf<Worker>(({ context, commands }) =>
        commands.push(shardCommand(context.options, 'shard', context.self)),
      ),
      holdShard: stepOf<Worker, EventOf<'computed'>>(
        ({ context }, { result }) => (context.shard = (result as OwnShard).shard),
      ),
      noteEmptyShard: stepOf<Worker>(({ commands }) =>
        commands.push(taskFailed('learning/cut-shard', 'its share of the data is empty', 1)),
      ),
      giveUp: stepOf<Worker, EventOf<'AssignmentPending'>>(
        ({ context }, { message }) => (context.assignment = message.assignment),
      ),
      saveResult: stepOf<Worker>(({ context, commands }) => commands.push(save(resultKey, context.result))),
    },
  })
  .createMachine({
    id: 'async-worker',
    context: ({ input }) => workerOf(input),
    initial: 'starting',
    on: { AssignmentsEnded: { guard: 'isFromServer', target: '.done' } },
    states: {
      starting: { on: { restored: { target: 'cutting', actions: 'restore' } } },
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
          computed: [
            { guard: 'compresses', target: 'compressing', actions: 'holdResult' },
            { target: 'saving', actions: 'holdResult' },
          ],
          computeFailed: failing,
        },
      },
      compressing: {
        entry: 'compress',
        on: { computed: { target: 'saving', actions: 'holdCompressed' }, computeFailed: failing },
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
      resting: { after: { rest: { target: 'asking', actions: 'request' } } },
      done: { type: 'final' },
    },
  });

export const asyncWorker = defineRole({
  name: 'async-worker',
  about: 'Trains on its shard at its own pace, each time from the newest model of the parameter server.',
  machine,
  protocols: [asynchronousProtocol],
  knows: ['parameter-server'],
  // An old result has had its verdict, and its residual has been sent since.
  recovery: { about: 'asks for a new assignment, and starts without a result or a residual', omits: [resultKey] },
  tasks: [...learnerTasks, spoilUpdateTask],
  concludes: true,
  ticks: true,
});
