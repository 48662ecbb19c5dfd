/** What a parameter server knows, and what it does at each event. Its chart is in server.ts. */
import type { BlobRef } from '../../kernel/blobs.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { StartInput } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { counted } from '../../kernel/plain-words.ts';
import { deviceFailed } from '../../kernel/tasks.ts';
import type { Micros } from '../../kernel/time.ts';
import type { BufferApplied } from '../../protocols/asynchronous/invariants.ts';
import {
  asynchronousOptionsOf,
  formOf,
  takesOneEach,
  type AsynchronousOptions,
} from '../../protocols/asynchronous/options.ts';
import {
  entryKey,
  modelKey,
  nameOfModel,
  serverStateIn,
  type Entry,
  type SavedModel,
  type Submission,
} from '../../protocols/asynchronous/records.ts';
import {
  assignmentsAbove,
  isAwaited,
  refusalOfVersion,
  type Assignment,
  type Refusal,
} from '../../protocols/asynchronous/rules.ts';
import { applyBufferTask, checkUpdateTask, readTallyTask } from '../../protocols/asynchronous/tasks.ts';
import { evaluateCommand, firstWeightsCommand } from '../../protocols/learning/learner/commands.ts';
import {
  roundEvaluated,
  roundFinished,
  roundOpened,
  taskFailed,
} from '../../protocols/learning/learner/observations.ts';
import { learnersOf } from '../../protocols/learning/learner/options.ts';
import { mergeFields } from '../../protocols/learning/training/strategy.ts';
import { compute, observe, reject, save, send } from '../define.ts';
import { without } from '../handlers/node.ts';
import type { EventOf, Step } from './steps.ts';

export interface Server {
  readonly options: AsynchronousOptions;
  readonly incarnation: number;
  /**
   * `model`, `buffer` and `counted` are always on the disk. The model is null only until the first weights are drawn.
   */
  model: SavedModel | null;
  buffer: readonly Entry[];
  /** By worker, the last assignment that counted, or 0. */
  counted: Readonly<Record<NodeId, number>>;
  /** Updates without a verdict, at most one of each worker. The first is being checked, applied or saved. */
  inbox: readonly Submission[];
  /** The model that is being saved. */
  next: SavedModel | null;
  latest: Readonly<Record<NodeId, Assignment>>;
  /** The workers that count against `concurrency`, and until when. */
  training: Readonly<Record<NodeId, Micros>>;
  /** The workers that want an assignment, in the order in which they asked. */
  waiting: readonly NodeId[];
  /** The model whose evaluation began last. */
  evaluated: { readonly version: number; readonly weights: BlobRef } | null;
  /**
   * The weights whose evaluation ended last. They are the model of a run that stops now, so they must not be collected.
   */
  reported: BlobRef | null;
  /** How many periods of `patience` have ended since the last step. */
  idlePeriods: number;
  /** By worker, how many of its updates had bad values since an update of any worker last counted. */
  unfit: Readonly<Record<NodeId, number>>;
}

type Serving = Step<Server>;

export function serverOf({ config, incarnation }: StartInput): Server {
  const options = asynchronousOptionsOf(config);
  return {
    options,
    incarnation,
    model: null,
    buffer: [],
    counted: Object.fromEntries(learnersOf(options).map((worker) => [worker, 0])),
    inbox: [],
    next: null,
    latest: {},
    training: {},
    waiting: [],
    evaluated: null,
    reported: null,
    idlePeriods: 0,
    unfit: {},
  };
}

export const isComplete = ({ model, options }: Server): boolean => model!.version >= options.rounds;
export const isWorker = (server: Server, node: NodeId): boolean => Object.hasOwn(server.counted, node);
const holds = (entries: readonly Submission[], sender: NodeId): boolean =>
  entries.some(({ worker }) => worker === sender);
const hasHadItsTurn = ({ options, buffer }: Server, worker: NodeId): boolean =>
  takesOneEach(options.aggregate) && holds(buffer, worker);
const awaits = ({ latest, counted: last, incarnation }: Server, worker: NodeId, assignment: number): boolean =>
  isAwaited({ latest: latest[worker], counted: last[worker]!, incarnation }, assignment);
const taskInput = (input: object): ValueMap => input as ValueMap;

// Starting

export function restore({ context }: Serving, { records }: EventOf<'restored'>): void {
  ({ model: context.model, entries: context.buffer } = serverStateIn(records, context.options.buffer));
}

export function load({ context: { options, model }, commands }: Serving): void {
  if (model === null) commands.push(firstWeightsCommand(options, 'load'));
  else
    commands.push(
      compute(readTallyTask.name, 'load', {
        model: options.model,
        workers: options.learners.count,
        tally: model.tally,
      }),
    );
}

export function begin({ context, commands }: Serving, { result }: EventOf<'computed'>): void {
  const tally = context.model === null ? [] : (result as readonly number[]);
  context.model ??= {
    version: 0,
    weights: (result as { weights: BlobRef }).weights,
    before: null,
    state: null,
    tally: null,
  };
  const last = Object.fromEntries(learnersOf(context.options).map((worker, index) => [worker, tally[index] ?? 0]));
  for (const { worker, assignment } of context.buffer) last[worker] = Math.max(last[worker] ?? 0, assignment);
  context.counted = last;
  const { version } = context.model;
  commands.push(observe('parameter-server-started', { version, buffered: context.buffer.length }));
  if (!isComplete(context)) commands.push(roundOpened(version + 1));
}

// Assignments

/** Gives the model to those who wait, as far as there are places. */
function assign({ context, commands, mono }: Serving): void {
  if (context.waiting.length === 0 || isComplete(context)) return;
  const { options, model, incarnation } = context;
  const training = Object.fromEntries(Object.entries(context.training).filter(([, untilUs]) => untilUs > mono));
  const chosen = context.waiting
    .filter((worker) => !hasHadItsTurn(context, worker))
    .slice(0, options.concurrency - Object.keys(training).length);
  if (chosen.length === 0) return;
  const [{ version, weights }, latest] = [model!, { ...context.latest }];
  for (const worker of chosen) {
    const number = Math.max(latest[worker]?.number ?? 0, assignmentsAbove(incarnation)) + 1;
    latest[worker] = { number, version, isOpen: true };
    training[worker] = mono + options.patience;
    commands.push(send(worker, { kind: 'AssignmentGiven', assignment: number, version, weights }));
  }
  [context.latest, context.training] = [latest, training];
  context.waiting = context.waiting.filter((worker) => !Object.hasOwn(training, worker));
}

function close({ context }: Serving, worker: NodeId, { number, version }: Omit<Assignment, 'isOpen'>): void {
  context.latest = { ...context.latest, [worker]: { number, version, isOpen: false } };
  context.training = without(context.training, worker);
  context.waiting = context.waiting.filter((other) => other !== worker);
}

export function answerRequest(step: Serving, { from, message: { after } }: EventOf<'AssignmentRequested'>): void {
  const { context, commands } = step;
  const latest = context.latest[from];
  if (latest?.isOpen === true) {
    if (latest.number !== after)
      return void commands.push(send(from, { kind: 'AssignmentPending', assignment: latest.number }));
    close(step, from, latest);
  }
  if (!context.waiting.includes(from) && !holds(context.inbox, from)) context.waiting = [...context.waiting, from];
  assign(step);
}

export function takeBack(step: Serving, { from, message }: EventOf<'AssignmentReturned'>): void {
  const latest = step.context.latest[from];
  if (latest?.isOpen === true && latest.number === message.assignment) close(step, from, latest);
  assign(step);
}

/** The worker may be dead, so another gets its place. Its assignment stays open, in case only the link was. */
export function release(step: Serving, { peer }: EventOf<'linkDown'>): void {
  const { context } = step;
  context.training = without(context.training, peer);
  context.waiting = context.waiting.filter((worker) => worker !== peer);
  assign(step);
}

// Updates

const verdict = (worker: NodeId, assignment: number, isCounted: boolean): ReturnType<typeof send> =>
  send(worker, { kind: 'ResultJudged', assignment, isCounted });

/** Repeats the verdict on an update that the server no longer awaits. One in the inbox gets its verdict later. */
function judgeAgain({ context, commands }: Serving, worker: NodeId, assignment: number): void {
  if (context.inbox.some((entry) => entry.worker === worker && entry.assignment === assignment)) return;
  commands.push(verdict(worker, assignment, context.counted[worker] === assignment));
}

export function answerQuery(step: Serving, { from, message: { assignment, copies } }: EventOf<'ResultQueried'>): void {
  if (awaits(step.context, from, assignment))
    step.commands.push(send(from, { kind: 'ResultMissed', assignment, copies }));
  else judgeAgain(step, from, assignment);
}

function tell({ commands }: Serving, { worker, assignment }: Submission, { reason, words }: Refusal): void {
  const sentence = `The update of ${worker} was discarded: ${words}.`;
  commands.push(
    observe('result-discarded', { worker, assignment, reason, words: sentence }),
    reject(reason, { from: worker }),
  );
}

/** The sender of a judged update is idle, so it need not ask for the next assignment. */
function settle({ context, commands }: Serving, { worker, assignment }: Submission, isCounted: boolean): void {
  commands.push(verdict(worker, assignment, isCounted));
  context.inbox = context.inbox.filter((entry) => entry.worker !== worker);
  context.waiting = [...context.waiting, worker];
}

function discard(step: Serving, submission: Submission, refusal: Refusal): void {
  tell(step, submission, refusal);
  settle(step, submission, false);
}

export function receive(
  step: Serving,
  { from, message: { assignment, version, update } }: EventOf<'ResultSubmitted'>,
): void {
  const { context } = step;
  const [submission, latest] = [{ worker: from, assignment, version, update }, context.latest[from]];
  if (!awaits(context, from, assignment)) {
    const isRepeated = assignment === context.counted[from] || assignment === latest?.number;
    if (!isRepeated)
      tell(step, submission, { reason: 'notAssigned', words: `the worker has no open assignment ${assignment}` });
    return judgeAgain(step, from, assignment);
  }
  close(step, from, { number: assignment, version: latest?.version ?? version });
  context.inbox = [...context.inbox, submission];
  assign(step);
}

function refusalOfEntry(server: Server, { worker, version }: Submission): Refusal | undefined {
  if (hasHadItsTurn(server, worker))
    return { reason: 'secondInBuffer', words: 'under a robust rule a buffer takes one of each worker' };
  return refusalOfVersion(version, server.latest[worker]!.version, server.model!.version, server.options.stalenessMax);
}

/**
 * Staleness is judged here and not on arrival, because the model cannot change between this step and the update's
 * verdict.
 */
export function sift(step: Serving): void {
  const { context } = step;
  for (const submission of context.inbox) {
    const refusal = refusalOfEntry(context, submission);
    if (refusal === undefined) break;
    discard(step, submission, refusal);
  }
  assign(step);
}

export const isNextRefused = (server: Server): boolean =>
  server.inbox.length > 0 && refusalOfEntry(server, server.inbox[0]!) !== undefined;

export function check({ context: { options, inbox }, commands }: Serving): void {
  commands.push(compute(checkUpdateTask.name, 'update', taskInput({ ...formOf(options), update: inbox[0]!.update })));
}

export function discardChecked(step: Serving, { result }: EventOf<'computed'>): void {
  const [{ context }, submission, refusal] = [step, step.context.inbox[0]!, result as Refusal];
  const { worker } = submission;
  if (refusal.reason === 'badValues') context.unfit = { ...context.unfit, [worker]: (context.unfit[worker] ?? 0) + 1 };
  discard(step, submission, refusal);
  assign(step);
}

/** One bad update may come from an unlucky batch. */
const unfitMax = 3;

/** It takes every worker, so Byzantine ones cannot end a training while an honest one is left. */
export function hasDiverged({ unfit, options }: Server): boolean {
  return Object.values(unfit).filter((times) => times >= unfitMax).length === options.learners.count;
}

/** A damaged record may have left a gap among the places. */
function nextEntry({ inbox, buffer, model }: Server): Entry {
  const taken = new Set(buffer.map(({ place }) => place));
  let place = 0;
  while (taken.has(place)) place += 1;
  return { ...inbox[0]!, place, beside: nameOfModel(model) };
}

export function saveEntry({ context, commands }: Serving): void {
  const entry = nextEntry(context);
  commands.push(save(entryKey(entry.place), entry));
}

function acknowledge(step: Serving): void {
  const { context, commands } = step;
  const submission = context.inbox[0]!;
  const { worker, assignment } = submission;
  [context.counted, context.unfit] = [{ ...context.counted, [worker]: assignment }, {}];
  commands.push(
    observe('result-counted', { worker, assignment, version: context.model!.version, buffered: context.buffer.length }),
  );
  settle(step, submission, true);
  assign(step);
}

export function keepEntry(step: Serving): void {
  step.context.buffer = [...step.context.buffer, nextEntry(step.context)];
  acknowledge(step);
}

const fullBuffer = ({ buffer, inbox }: Server): Submission[] =>
  [...buffer, inbox[0]!].map(({ worker, assignment, version, update }) => ({ worker, assignment, version, update }));

export function applyBuffer({ context, commands }: Serving): void {
  const [{ options }, { version, weights, before, state, tally }] = [context, context.model!];
  commands.push(
    compute(
      applyBufferTask.name,
      'update',
      taskInput({
        ...formOf(options),
        ...mergeFields(options, version + 1, state),
        round: version + 1,
        weights,
        before,
        tally,
        workers: options.learners.count,
        rule: options.aggregate,
        exponent: options.stalenessExponent,
        updates: fullBuffer(context),
        ...(options.learners.indices !== undefined && { indices: options.learners.indices }),
      }),
    ),
  );
}

export function holdNext({ context }: Serving, { result }: EventOf<'computed'>): void {
  context.next = result as SavedModel;
}

export const saveModel = ({ context: { next }, commands }: Serving): void =>
  void commands.push(save(modelKey(next!.version), next));

/** Workers see a version only once it is on the disk, so that no restart takes one back. */
export function publish(step: Serving): void {
  const { context, commands } = step;
  const [{ stalenessMax, aggregate }, round] = [context.options, context.next!.version];
  const updates = fullBuffer(context).map(({ worker, assignment, version }) => ({ worker, assignment, version }));
  const staleness = updates.reduce((sum, { version }) => sum + round - 1 - version, 0) / updates.length;
  const applied: BufferApplied = { round, updates, staleness, stalenessMax, takesOneEach: takesOneEach(aggregate) };
  [context.model, context.next, context.buffer, context.idlePeriods] = [context.next, null, [], 0];
  commands.push(
    observe('buffer-applied', applied),
    roundFinished(round),
    ...(isComplete(context) ? [] : [roundOpened(round + 1)]),
  );
  acknowledge(step);
}

// Evaluating, waiting and ending

/** A version that is made during an evaluation may be passed over for a later one. */
export function isEvaluationDue(server: Server): boolean {
  const [{ version }, { evaluateEvery }, last] = [server.model!, server.options, server.evaluated?.version ?? 0];
  return (
    version > last && (isComplete(server) || Math.floor(version / evaluateEvery) > Math.floor(last / evaluateEvery))
  );
}

export function evaluate({ context, commands }: Serving): void {
  const { version, weights } = context.model!;
  context.evaluated = { version, weights };
  commands.push(evaluateCommand(context.options, 'evaluation', weights));
}

export function report({ context, commands }: Serving, { result }: EventOf<'computed'>): void {
  const { version, weights } = context.evaluated!;
  context.reported = weights;
  commands.push(roundEvaluated(version, weights, result));
}

/** Says once for each version why the next one is overdue. */
export function watch(step: Serving): void {
  const { context, commands } = step;
  assign(step);
  context.idlePeriods += 1;
  if (context.idlePeriods !== 2 || isComplete(context)) return;
  const { options, buffer, model, inbox } = context;
  const held = `its buffer holds ${buffer.length} of ${counted(options.buffer, 'update')}`;
  const wanted = takesOneEach(options.aggregate) ? 'workers that have not contributed to it' : 'its workers';
  const cause = inbox.length > 0 ? 'its own device or disk' : wanted;
  const senders = Object.keys(context.unfit).length;
  const unfit = senders === 0 ? '' : ` Since an update last counted, ${counted(senders, 'worker')} sent bad values.`;
  const words = `The server has been at version ${model!.version} for longer than its patience: ${held}, and it waits for ${cause}.`;
  commands.push(observe('parameter-server-waiting', { version: model!.version, words: words + unfit }));
}

const roundOf = ({ model }: Server): number => (model?.version ?? 0) + 1;

function noteStop({ context, commands }: Serving, reason: string): void {
  const round = roundOf(context);
  commands.push(
    observe('parameter-server-stopped', { round, words: `the server stopped in round ${round}: ${reason}` }),
  );
}

export function noteFailure(step: Serving, { task, reason }: EventOf<'computeFailed'>): void {
  step.commands.push(taskFailed(task, reason, roundOf(step.context)));
  if (reason !== deviceFailed) noteStop(step, reason);
}

export function noteDivergence(step: Serving): void {
  const found = `the last ${unfitMax} updates of every worker had bad values, so the training has diverged`;
  noteStop(step, `${found}; lower asynchronous.rate, momentum or serverRate`);
}

export function dismiss({ context, commands }: Serving): void {
  for (const worker of learnersOf(context.options)) commands.push(send(worker, { kind: 'AssignmentsEnded' }));
}
