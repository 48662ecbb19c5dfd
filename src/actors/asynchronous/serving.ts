/** What a parameter server knows, and what it does at each event. Its chart is in server.ts. */
import type { ValueMap } from '../../kernel/codec.ts';
import { omitKey } from '../../kernel/collections/maps.ts';
import type { StartInput } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { counted } from '../../kernel/text/plain-words.ts';
import type { Micros } from '../../kernel/time.ts';
import { leastUpdates } from '../../ml/rules/aggregation-rule.ts';
import type { BufferApplied } from '../../protocols/asynchronous/invariants.ts';
import {
  asynchronousOptionsOf,
  formOf,
  takesOneEach,
  type AsynchronousOptions,
} from '../../protocols/asynchronous/options.ts';
import {
  countsOf,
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
  stalenessWeight,
  type Assignment,
  type Refusal,
} from '../../protocols/asynchronous/rules.ts';
import { applyBufferTask, checkUpdateTask, readTallyTask } from '../../protocols/asynchronous/tasks.ts';
import { evaluateCommand, firstWeightsCommand } from '../../protocols/learning/learner/commands.ts';
import { roundEvaluated, roundFinished, roundOpened } from '../../protocols/learning/learner/observations.ts';
import { learnersOf } from '../../protocols/learning/learner/options.ts';
import { noteSpending, type SiteTable } from '../../protocols/learning/learner/site-table.ts';
import { joinCounts } from '../../protocols/learning/private-training/spending.ts';
import {
  countRound,
  firstLineage,
  uncountedLineage,
  type ModelLineage,
} from '../../protocols/learning/training/contributions.ts';
import { trainsAtSites } from '../../protocols/learning/training/site-metrics.ts';
import { faultOfCount } from '../../protocols/learning/training/site-options.ts';
import { mergeFields } from '../../protocols/learning/training/strategy.ts';
import * as sites from './server-sites.ts';
import type { EventOf, AsynchronousStep } from './step.ts';

export interface Server {
  readonly self: NodeId;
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
  /** These two exist only with sites, noise or consents. */
  siteTable?: SiteTable;
  polling?: sites.Polling;
  /** Whether the buffer is being applied as it is, because no site can add to it. */
  isFlushing?: boolean;
}

export type ServerStep = AsynchronousStep<Server>;

export function serverOf(input: StartInput): Server {
  const { self, config, incarnation } = input;
  const options = asynchronousOptionsOf(config);
  return {
    self,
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
    ...sites.startSites(input, options),
  };
}

/** Whether the training has had its last round, or was stopped. */
export const isComplete = ({ model, options, siteTable }: Server): boolean =>
  model!.version >= options.rounds || typeof siteTable?.stopped === 'string';
export const isWorker = (server: Server, node: NodeId): boolean => Object.hasOwn(server.counted, node);
const holds = (entries: readonly Submission[], sender: NodeId): boolean =>
  entries.some(({ worker }) => worker === sender);
const hasHadItsTurn = ({ options, buffer }: Server, worker: NodeId): boolean =>
  takesOneEach(options.aggregate) && holds(buffer, worker);
const awaits = ({ latest, counted: last, incarnation }: Server, worker: NodeId, assignment: number): boolean =>
  isAwaited({ latest: latest[worker], counted: last[worker]!, incarnation }, assignment);
const taskInput = (input: object): ValueMap => input as ValueMap;

// Starting

/** Takes the model, the buffer and the end of the training from the disk's records. */
export function restore(step: ServerStep, { records }: EventOf<'restored'>): void {
  const { model, entries } = serverStateIn(records, step.state.options.buffer);
  step.set({ model, buffer: entries });
  sites.restoreEnding(step, records);
}

/** Starts the task that makes the first weights or, after a restart, reads the saved model's tally of assignments. */
export function load(step: ServerStep): void {
  const { options, model } = step.state;
  if (model === null) return step.issue(firstWeightsCommand(options, 'load'));
  step.compute(readTallyTask.name, 'load', {
    model: options.model,
    workers: options.learners.count,
    tally: model.tally,
  });
}

/** Begins to serve, with the result of the task of `load`. */
export function begin(step: ServerStep, { result }: EventOf<'computed'>): void {
  const { state } = step;
  const tally = state.model === null ? [] : (result as readonly number[]);
  const model = state.model ?? {
    version: 0,
    weights: (result as { weights: BlobRef }).weights,
    before: null,
    state: null,
    tally: null,
  };
  const last = Object.fromEntries(learnersOf(state.options).map((worker, index) => [worker, tally[index] ?? 0]));
  for (const { worker, assignment } of state.buffer) last[worker] = Math.max(last[worker] ?? 0, assignment);
  step.set({ model, counted: last });
  const { version } = model;
  step.observe('parameter-server-started', { version, buffered: state.buffer.length });
  if (!isComplete(state)) step.issue(roundOpened(version + 1));
  if (state.siteTable !== undefined) sites.pollSites(step);
}

// Assignments

/** Gives the model to those who wait, as far as there are places. */
function assign(step: ServerStep): void {
  const { state } = step;
  if (state.waiting.length === 0 || isComplete(state) || sites.awaitsStart(state)) return;
  const { options, model, incarnation } = state;
  const training = Object.fromEntries(Object.entries(state.training).filter(([, untilUs]) => untilUs > step.mono));
  const chosen = state.waiting
    .filter((worker) => !hasHadItsTurn(state, worker))
    .slice(0, options.concurrency - Object.keys(training).length);
  if (chosen.length === 0) return;
  const { version, weights } = model!;
  const latest = { ...state.latest };
  for (const worker of chosen) {
    const number = Math.max(latest[worker]?.number ?? 0, assignmentsAbove(incarnation)) + 1;
    latest[worker] = { number, version, isOpen: true };
    training[worker] = step.mono + options.patience;
    step.send(worker, { kind: 'AssignmentGiven', assignment: number, version, weights });
  }
  step.set({ latest, training, waiting: state.waiting.filter((worker) => !Object.hasOwn(training, worker)) });
}

function close(step: ServerStep, worker: NodeId, { number, version }: Omit<Assignment, 'isOpen'>): void {
  const { state } = step;
  step.set({
    latest: { ...state.latest, [worker]: { number, version, isOpen: false } },
    training: omitKey(state.training, worker),
    waiting: state.waiting.filter((other) => other !== worker),
  });
}

export function answerRequest(step: ServerStep, { from, message: { after } }: EventOf<'AssignmentRequested'>): void {
  const { state } = step;
  const latest = state.latest[from];
  if (latest?.isOpen === true) {
    if (latest.number !== after) return step.send(from, { kind: 'AssignmentPending', assignment: latest.number });
    close(step, from, latest);
  }
  if (!state.waiting.includes(from) && !holds(state.inbox, from)) step.set({ waiting: [...state.waiting, from] });
  assign(step);
}

/** Closes an assignment that a worker has returned. */
export function takeBack(step: ServerStep, { from, message }: EventOf<'AssignmentReturned'>): void {
  const latest = step.state.latest[from];
  if (latest?.isOpen === true && latest.number === message.assignment) close(step, from, latest);
  assign(step);
}

/** The worker may be dead, so another gets its place. Its assignment stays open, in case only the link was. */
export function release(step: ServerStep, { peer }: EventOf<'linkDown'>): void {
  step.set({
    training: omitKey(step.state.training, peer),
    waiting: step.state.waiting.filter((worker) => worker !== peer),
  });
  assign(step);
}

/** Polls the sites. The wait for an absent one may end with that. */
export function poll(step: ServerStep): void {
  sites.pollSites(step);
  assign(step);
}

/** Handles a site's answer. A site that no longer trains gives up its assignment. */
export function hearSite(step: ServerStep, event: EventOf<'SiteAnswered'>): void {
  sites.takeAnswer(step, event);
  const latest = step.state.latest[event.from];
  if (event.message.leftOut !== null && latest !== undefined) close(step, event.from, latest);
  assign(step);
}

// Updates

/**
 * Repeats the verdict on an update that the server no longer awaits. An update that is still in the inbox gets its
 * verdict later.
 */
function judgeAgain(step: ServerStep, worker: NodeId, assignment: number): void {
  if (step.state.inbox.some((entry) => entry.worker === worker && entry.assignment === assignment)) return;
  step.send(worker, { kind: 'ResultJudged', assignment, isCounted: step.state.counted[worker] === assignment });
}

/** Answers a worker that asks about its update: says that the update is missing, or repeats the verdict. */
export function answerQuery(
  step: ServerStep,
  { from, message: { assignment, copies } }: EventOf<'ResultQueried'>,
): void {
  if (awaits(step.state, from, assignment)) step.send(from, { kind: 'ResultMissed', assignment, copies });
  else judgeAgain(step, from, assignment);
}

function tell(step: ServerStep, { worker, assignment }: Submission, { reason, words }: Refusal): void {
  const sentence = `The update of ${worker} was discarded: ${words}.`;
  step.observe('result-discarded', { worker, assignment, reason, words: sentence });
  step.reject(reason, { from: worker });
}

/** The sender of a judged update is idle, so it need not ask for the next assignment. */
function settle(step: ServerStep, { worker, assignment }: Submission, isCounted: boolean): void {
  step.send(worker, { kind: 'ResultJudged', assignment, isCounted });
  step.set({
    inbox: step.state.inbox.filter((entry) => entry.worker !== worker),
    waiting: [...step.state.waiting, worker],
  });
}

function discard(step: ServerStep, submission: Submission, refusal: Refusal): void {
  tell(step, submission, refusal);
  settle(step, submission, false);
}

/** A submission without the other fields of its message or entry. */
function submissionOf(source: Submission): Submission {
  const { worker, assignment, version, update } = source;
  return { worker, assignment, version, update, ...countsOf(source) };
}

export function receiveResult(step: ServerStep, { from, message }: EventOf<'ResultSubmitted'>): void {
  const { state } = step;
  const { assignment, version } = message;
  const submission = submissionOf({ ...message, worker: from });
  const latest = state.latest[from];
  if (state.siteTable !== undefined) noteSpending(step, message);
  if (!awaits(state, from, assignment)) {
    const isRepeated = assignment === state.counted[from] || assignment === latest?.number;
    if (!isRepeated) {
      tell(step, submission, { reason: 'notAssigned', words: `the worker has no open assignment ${assignment}` });
    }
    return judgeAgain(step, from, assignment);
  }
  close(step, from, { number: assignment, version: latest?.version ?? version });
  step.set({ inbox: [...state.inbox, submission] });
  assign(step);
}

function faultOfSamples(options: AsynchronousOptions, samples: number | undefined): string | undefined {
  if (options.sites !== undefined) return faultOfCount(samples ?? 0, options.sites);
  return samples === undefined ? undefined : 'it has a count of samples, and only sites count by their rows';
}

function refusalOfEntry(server: Server, { worker, version, samples }: Submission): Refusal | undefined {
  const fault = faultOfSamples(server.options, samples);
  if (fault !== undefined) return { reason: 'badCount', words: fault };
  if (hasHadItsTurn(server, worker)) {
    return { reason: 'secondInBuffer', words: 'under a robust rule a buffer takes one of each worker' };
  }
  return refusalOfVersion(version, server.latest[worker]!.version, server.model!.version, server.options.stalenessMax);
}

/**
 * Staleness is judged here and not on arrival, because the model cannot change between this step and the update's
 * verdict.
 */
export function sift(step: ServerStep): void {
  for (const submission of step.state.inbox) {
    const refusal = refusalOfEntry(step.state, submission);
    if (refusal === undefined) break;
    discard(step, submission, refusal);
  }
  assign(step);
}

/** Whether the first update of the inbox must be refused. */
export const isNextRefused = (server: Server): boolean =>
  server.inbox.length > 0 && refusalOfEntry(server, server.inbox[0]!) !== undefined;

/** Starts the task that checks the first update of the inbox. */
export function check(step: ServerStep): void {
  const { options, inbox } = step.state;
  step.compute(checkUpdateTask.name, 'update', taskInput({ ...formOf(options), update: inbox[0]!.update }));
}

/** Discards the first update of the inbox, which has failed its check. */
export function discardChecked(step: ServerStep, { result }: EventOf<'computed'>): void {
  const { state } = step;
  const submission = state.inbox[0]!;
  const refusal = result as Refusal;
  const { worker } = submission;
  if (refusal.reason === 'badValues') step.set({ unfit: { ...state.unfit, [worker]: (state.unfit[worker] ?? 0) + 1 } });
  discard(step, submission, refusal);
  assign(step);
}

/** One bad update may come from an unlucky batch. */
export const unfitMax = 3;

/**
 * Whether the training has diverged. That needs unfit updates from every able worker, so Byzantine workers cannot end a
 * training while an honest one is left.
 */
export function hasDiverged(server: Server): boolean {
  const { unfit } = server;
  if (Object.keys(unfit).length === 0) return false;
  const able = sites.listAbleWorkers(server);
  return able.length > 0 && able.every((worker) => (unfit[worker] ?? 0) >= unfitMax);
}

/** Whether no site can add to the buffer: each is left out, absent, or under a robust rule in it already. */
export function lacksSites(server: Server): boolean {
  if (server.siteTable === undefined || sites.isIsolated(server)) return false;
  return sites.listAbleWorkers(server).every((site) => hasHadItsTurn(server, site));
}

/** Whether such a buffer has enough updates for the rule. */
export const canFlush = (server: Server): boolean =>
  lacksSites(server) && server.buffer.length >= Math.max(1, leastUpdates(server.options.aggregate));

/** A damaged record may have left a gap among the places. */
function nextEntry({ inbox, buffer, model }: Server): Entry {
  const taken = new Set(buffer.map(({ place }) => place));
  let place = 0;
  while (taken.has(place)) place += 1;
  return { ...inbox[0]!, place, beside: nameOfModel(model) };
}

/** Saves the next entry of the buffer. */
export function saveEntry(step: ServerStep): void {
  const entry = nextEntry(step.state);
  step.save(entryKey(entry.place), entry);
}

function acknowledge(step: ServerStep): void {
  const { state } = step;
  const submission = state.inbox[0]!;
  const { worker, assignment } = submission;
  step.set({ counted: { ...state.counted, [worker]: assignment }, unfit: {} });
  step.observe('result-counted', { worker, assignment, version: state.model!.version, buffered: state.buffer.length });
  settle(step, submission, true);
  assign(step);
}

/** Adds the saved entry to the buffer, and acknowledges its update. */
export function keepEntry(step: ServerStep): void {
  step.set({ buffer: [...step.state.buffer, nextEntry(step.state)] });
  acknowledge(step);
}

const fullBuffer = ({ buffer, inbox, isFlushing }: Server): Submission[] =>
  (isFlushing === true ? buffer : [...buffer, inbox[0]!]).map(submissionOf);

const countBufferRows = (server: Server): number =>
  fullBuffer(server).reduce((sum, { samples = 1 }) => sum + samples, 0);

const weighsAcrossBuffers = ({ options }: Server): boolean =>
  options.weighting === 'across-buffers' && options.sites !== undefined && !takesOneEach(options.aggregate);

/**
 * The rows by which a buffer's sum is divided. With its own, a buffer of small sites moves the model as far as one of
 * large sites. With those of the largest buffer so far, every row weighs the same, and no step exceeds the mean update.
 */
function chooseDivisor(server: Server): number {
  const earlier = weighsAcrossBuffers(server) ? (server.model!.bufferRowsMax ?? 0) : 0;
  return Math.max(earlier, countBufferRows(server));
}

export function applyBuffer(step: ServerStep): void {
  const { options, model } = step.state;
  const { version, weights, before, state, tally } = model!;
  step.compute(
    applyBufferTask.name,
    'update',
    taskInput({
      ...formOf(options),
      ...mergeFields(options, { round: version + 1, state }),
      round: version + 1,
      weights,
      before,
      tally,
      workers: options.learners.count,
      rule: options.aggregate,
      exponent: options.stalenessExponent,
      updates: fullBuffer(step.state),
      ...(weighsAcrossBuffers(step.state) && { scale: countBufferRows(step.state) / chooseDivisor(step.state) }),
      ...(options.learners.indices !== undefined && { indices: options.learners.indices }),
    }),
  );
}

/** Keeps the model that a task has made of the full buffer, as `next`. */
export function holdNext(step: ServerStep, { result }: EventOf<'computed'>): void {
  const { state } = step;
  const next = {
    ...(result as SavedModel),
    ...(state.options.privacy && joinCounts([state.model, ...fullBuffer(state)])),
    ...(weighsAcrossBuffers(state) && { bufferRowsMax: chooseDivisor(state) }),
  };
  step.set({ next: trainsAtSites(state.options) ? { ...next, lineage: extendLineage(state, next) } : next });
}

/** Weighs the updates as `applyBufferTask` does. */
function extendLineage(server: Server, next: SavedModel): ModelLineage {
  const { weights, version: newest, lineage = newest === 0 ? firstLineage : uncountedLineage } = server.model!;
  const updates = fullBuffer(server).map(({ worker, version, samples = 1 }) => ({
    site: worker,
    weight: samples * stalenessWeight(newest - version, server.options.stalenessExponent),
  }));
  const hasMoved = lineage.hasMoved || next.weights.blob !== weights.blob;
  return { hasMoved, sites: countRound(lineage.sites, updates, chooseDivisor(server)) };
}

export function saveModel(step: ServerStep): void {
  const { next } = step.state;
  step.save(modelKey(next!.version), next);
}

/** Workers see a version only once it is on the disk, so that no restart takes one back. */
export function publish(step: ServerStep): void {
  const { state } = step;
  const { stalenessMax, aggregate } = state.options;
  const round = state.next!.version;
  const updates = fullBuffer(state).map(({ worker, assignment, version }) => ({ worker, assignment, version }));
  const staleness = updates.reduce((sum, { version }) => sum + round - 1 - version, 0) / updates.length;
  const applied: BufferApplied = { round, updates, staleness, stalenessMax, takesOneEach: takesOneEach(aggregate) };
  step.set({ model: state.next, next: null, buffer: [], idlePeriods: 0 });
  step.observe('buffer-applied', applied);
  step.issue(roundFinished(round));
  if (!isComplete(state)) step.issue(roundOpened(round + 1));
  if (state.isFlushing !== true) return acknowledge(step);
  step.set({ isFlushing: false });
  assign(step);
}

// Evaluating and waiting

/** A version that is made during an evaluation may be passed over for a later one. */
export function isEvaluationDue(server: Server): boolean {
  const { version } = server.model!;
  const { evaluateEvery } = server.options;
  const last = server.evaluated?.version ?? 0;
  return (
    version > last && (isComplete(server) || Math.floor(version / evaluateEvery) > Math.floor(last / evaluateEvery))
  );
}

export function evaluateModel(step: ServerStep): void {
  const { version, weights } = step.state.model!;
  step.set({ evaluated: { version, weights } });
  step.issue(evaluateCommand(step.state.options, 'evaluation', weights, version));
}

/** Observes the result of an evaluation. */
export function report(step: ServerStep, { result }: EventOf<'computed'>): void {
  const { version, weights } = step.state.evaluated!;
  step.set({ reported: weights });
  step.issue(roundEvaluated(version, weights, result));
}

/** Says once for each version why the next one is overdue. */
export function watch(step: ServerStep): void {
  const { state } = step;
  assign(step);
  step.set({ idlePeriods: state.idlePeriods + 1 });
  if (state.idlePeriods !== 2 || isComplete(state)) return;
  const { options, buffer, model, inbox } = state;
  const held = `its buffer holds ${buffer.length} of ${counted(options.buffer, 'update')}`;
  const wanted = takesOneEach(options.aggregate) ? 'workers that have not contributed to it' : 'its workers';
  const cause = inbox.length > 0 ? 'its own device or disk' : wanted;
  const senders = Object.keys(state.unfit).length;
  const unfit = senders === 0 ? '' : ` Since an update last counted, ${counted(senders, 'worker')} sent bad values.`;
  const words = `The server has been at version ${model!.version} for longer than its patience: ${held}, and it waits for ${cause}.`;
  step.observe('parameter-server-waiting', { version: model!.version, words: words + unfit });
}
