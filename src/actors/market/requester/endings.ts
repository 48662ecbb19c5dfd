/**
 * Follows each post (posts.ts) to its end. The requester then obtains the final model, measures it, saves one record of
 * the ended job, and drops the job's folder. The end of a *piece* (sharded-posts.ts) is saved with its sharded job.
 */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { hasEnded } from '../../../protocols/market/entries.ts';
import { trainTask } from '../../../protocols/market/exchange/tasks.ts';
import { outcomeKey, type Outcome } from '../../../protocols/market/jobs/outcomes.ts';
import type { JobSummary } from '../../../protocols/market/posting/operations.ts';
import { evaluateTask, resultTask } from '../../../protocols/market/posting/tasks.ts';
import type { LeaseShare } from '../../../protocols/market/result/job-result.ts';
import type { Own } from '../../chain/client/part.ts';
import { read } from '../../chain/client/reader.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { accountOf, isIdle } from '../../chain/client/wallet.ts';
import { bundleLabel, fetchState } from '../party/exchange.ts';
import { dropFolder, dropItems, ensureComputedIn, putItem, saveItems, stateLabel } from '../party/folders.ts';
import type { Folder } from '../party/state.ts';
import {
  blankSummary,
  bySponsor,
  openSummary,
  postIn,
  postLabel,
  stopIn,
  stopLabel,
  type EndedJob,
  type Post,
} from './posts.ts';
import { isFiledPiece, isLostPiece, pieceLabel, shardedPlanIn, type PostedPiece } from './sharded-posts.ts';
import { listShares, saveSeenLease } from './shares.ts';
import { jobNumberIn, numberLabel, type RequesterState } from './state.ts';

/** Ended jobs stay on the disk with their models, under this prefix and their numbers modulo `endedKept`. */
export const endedPrefix = 'market/ended/';
const endedKept = 1_024;
/** The prefix and the number of such records for the scenario's jobs. */
export const modelPrefix = 'market/model/';
export const modelsKept = 256;

/** The item which says that the ledger has deleted the job. */
export const deletedLabel = 'deleted';
/** The item with the ledger's outcome of the job, or with false if the ledger has none. */
const outcomeLabel = 'outcome';
const accuracyLabel = 'accuracy';
const metricsLabel = 'metrics';
/** The status periods for which the requester asks for a model before it trains that model itself. */
const askingTicks = 10;

/** The record of a job of the scenario. */
export type Concluded = Pick<JobSummary, 'job' | 'number' | 'status' | 'done'> & { readonly state: BlobRef };

/** A model that is `pending` may still come, and one that is `unavailable` never will. */
export type ModelProgress =
  | { readonly kind: 'ready'; readonly state: BlobRef }
  | { readonly kind: 'pending' }
  | { readonly kind: 'unavailable' };

/** Adds an ended job to the list, and forgets the one whose record on the disk it replaces. */
function rememberEnded(own: Own<RequesterState>, latest: EndedJob, kept: number): void {
  const others = own.state.ended.filter(({ summary }) => ![0, kept].includes(latest.summary.number - summary.number));
  own.set({ ended: [...others, latest] });
}

export function rememberConcluded(own: Own<RequesterState>, { state, ...outcome }: Concluded): void {
  const summary = {
    ...blankSummary(outcome.job, outcome.number),
    ...outcome,
    steps: own.state.workload.steps,
    model: state.blob,
  };
  rememberEnded(own, { summary, asked: null, model: { state, form: 'builtIn' } }, modelsKept);
}

export function restorePosts(own: Own<RequesterState>, records: ValueMap): void {
  const under = (prefix: string): Value[] =>
    Object.keys(records)
      .filter((key) => key.startsWith(prefix) && records[key] !== null)
      .sort()
      .map((key) => records[key]!);
  for (const record of under(modelPrefix)) rememberConcluded(own, record as Concluded);
  own.set({ ended: [...own.state.ended, ...(under(endedPrefix) as EndedJob[])] });
  for (const [id, folder] of Object.entries(own.state.folders)) {
    const post = postIn(folder);
    if (post !== undefined) putItem(own, id, numberLabel, 0, post.number);
  }
}

export function takeOutcome(own: Own<RequesterState>, key: string, value: Value): void {
  const prefix = outcomeKey('');
  const id = key.slice(prefix.length);
  if (key.startsWith(prefix) && id in own.state.folders) putItem(own, id, outcomeLabel, 0, value ?? false);
}

export function newestStateIn({ items }: Folder): BlobRef | undefined {
  const saved = Object.keys(items)
    .sort()
    .filter((label) => label.startsWith(stateLabel('')) && items[label]!.record !== null);
  return saved.map((label) => items[label]!).sort((a, b) => b.era - a.era)[0]?.value as BlobRef | undefined;
}

/**
 * Trains a model that no worker has given. Training is deterministic, so the result should have the ledger's digest.
 */
function recomputeModel(
  step: ChainStep,
  own: Own<RequesterState>,
  id: Digest,
  digest: Digest,
  steps: number,
): ModelProgress {
  const post = postIn(own.state.folders[id]!);
  if (post === undefined) return { kind: 'unavailable' };
  const { bundle, state, terms } = post;
  const input = { bundle, state, stepGas: terms.stepGas, span: { first: 0, steps }, segments: 1, trained: steps };
  const where = { job: id, label: `recomputed ${steps}`, era: 0 };
  const result = ensureComputedIn(step, own, where, trainTask, input, 'check')?.checkpoints.at(-1);
  if (result === undefined) return { kind: where.label in own.state.folders[id]!.items ? 'unavailable' : 'pending' };
  if (result.blob !== digest) return { kind: 'unavailable' };
  putItem(own, id, stateLabel(digest), 0, result);
  return { kind: 'ready', state: result };
}

/** Gets the model after `done` steps from the worker that holds it, or else by training it again. */
function obtainModel(
  step: ChainStep,
  own: Own<RequesterState>,
  id: Digest,
  digest: Digest,
  done: number,
): ModelProgress {
  const { job, items, asking } = own.state.folders[id]!;
  const label = stateLabel(digest);
  if (label in items) return { kind: 'ready', state: items[label]!.value as BlobRef };
  if (job === null || deletedLabel in items) return recomputeModel(step, own, id, digest, done);
  fetchState({ step, own, job }, digest, [job.holder]);
  const isLate = step.context.ticks > (asking[label]?.since ?? Infinity) + askingTicks;
  if (!isLate) return { kind: 'pending' };
  // While the ledger has the job, its holder may still answer.
  const model = recomputeModel(step, own, id, digest, done);
  return model.kind === 'ready' ? model : { kind: 'pending' };
}

function endedSummary(id: Digest, number: number, folder: Folder, outcome: Outcome | false): JobSummary {
  const { job } = folder;
  const closed = { ...openSummary(id, number, folder), isOpen: false, isCancelling: false };
  const seen = job !== null && hasEnded(job.status) ? { ...job, reason: null, endedAt: job.deadline } : undefined;
  const end = outcome || seen;
  if (end === undefined) return { ...closed, status: 'unknown', done: null, spent: null, model: null };
  const { status, reason, done, steps, reward, spent, artifact: model, endedAt } = end;
  const stop = stopIn(folder);
  // For the ledger, a job fails whose consent was revoked in order to cancel it.
  const isStopped = stop !== undefined && (status === 'cancelled' || status === 'failed');
  const why = isStopped ? { status: 'cancelled', reason: stop } : { status, reason };
  return { ...closed, ...why, done, steps, reward, spent, model, endedAt };
}

/** Gathers the outcome, the model and its accuracy. Returns the record of the ended job once all are known. */
function gatherEnd(step: ChainStep, own: Own<RequesterState>, id: Digest, number: number): EndedJob | undefined {
  const folder = own.state.folders[id]!;
  const outcome = folder.items[outcomeLabel]?.value as Outcome | false | undefined;
  if (outcome === undefined) {
    read(step, outcomeKey(id));
    return undefined;
  }
  const summary = endedSummary(id, number, folder, outcome);
  if (summary.model === null) return evaluateEnd(step, own, postIn(folder), summary, newestStateIn(folder) ?? null);
  const model = obtainModel(step, own, id, summary.model, summary.done!);
  if (model.kind === 'pending') return undefined;
  return evaluateEnd(step, own, postIn(folder), summary, model.kind === 'ready' ? model.state : null);
}

/** Measures the accuracy of a job's final state, and returns the record of the ended job once that is done. */
export function evaluateEnd(
  step: ChainStep,
  own: Own<RequesterState>,
  post: Pick<Post, 'asked' | 'dense'> | undefined,
  summary: JobSummary,
  state: BlobRef | null,
): EndedJob | undefined {
  const id = summary.job;
  const folder = own.state.folders[id]!;
  const { asked = null, dense = null } = post ?? {};
  if (state === null || dense === null) return { summary, asked, model: state && { state, form: null } };
  const { form, test } = dense;
  const accuracy =
    ensureComputedIn(step, own, { job: id, label: accuracyLabel, era: 0 }, evaluateTask, { state, form, test }) ?? null;
  if (!(accuracyLabel in folder.items)) return undefined;
  return { summary: { ...summary, accuracy }, asked, model: { state, form } };
}

/** Adds its result to the record of a job. Undefined while that is made. */
export function addResult(
  step: ChainStep,
  own: Own<RequesterState>,
  post: Pick<Post, 'state' | 'dense'> | undefined,
  end: EndedJob,
  leases: readonly LeaseShare[],
): EndedJob | undefined {
  const { model, summary } = end;
  const { job, status, done } = summary;
  if (post === undefined || model === null || done === null) return end;

  const facts = { status, done, leases, hasMoved: model.state.blob !== post.state.blob };
  const input = { facts, state: model.state, dense: post.dense };
  const result = ensureComputedIn(step, own, { job, label: metricsLabel, era: 0 }, resultTask, input);
  if (result !== undefined) return { ...end, model: { ...model, result } };
  return metricsLabel in own.state.folders[job]!.items ? end : undefined;
}

/** Whether no end of a job is being written, and no write has just failed. */
export const maySaveEnd = (step: ChainStep, { filing, filingFailedIn }: RequesterState): boolean =>
  filing === null && filingFailedIn !== step.context.ticks;

/** Begins to write the record of an ended job. The caller has asked `maySaveEnd`. */
export function saveEnd(step: ChainStep, own: Own<RequesterState>, filing: EndedJob): void {
  own.set({ filing });
  step.save(`${endedPrefix}${filing.summary.number % endedKept}`, filing);
}

/**
 * Saves the record of an ended job once the record is complete. A piece's record goes into the folder of its sharded
 * job.
 */
function recordEnd(step: ChainStep, own: Own<RequesterState>, id: Digest, number: number): void {
  if (!maySaveEnd(step, own.state) || isLostPiece(own.state, own.state.folders[id]!)) return;
  const end = gatherEnd(step, own, id, number);
  if (end === undefined) return;

  const folder = own.state.folders[id]!;
  const { piece, order } = postIn(folder) ?? {};
  const leases = listShares(folder, end.summary.done ?? 0);
  if (piece === undefined || shardedPlanIn(own.state.folders[piece.of]) === undefined) {
    const whole = addResult(step, own, postIn(folder), end, leases);
    if (whole !== undefined) saveEnd(step, own, whole);
    return;
  }

  const { summary, model } = end;
  const isOtherJob = order === null && folder.job === null && model === null;
  if (isOtherJob) return dropItems(step, own, id, (label) => label === postLabel);

  // The ledger keeps no outcome of a draft.
  const wasFunded = folder.items[outcomeLabel]!.value !== false || (summary.done ?? 0) > 0;
  const state = wasFunded ? (model?.state ?? null) : null;
  putItem(own, piece.of, pieceLabel(id), 0, {
    ...piece.place,
    summary,
    state,
    ...(leases.length > 0 && { leases }),
  } satisfies PostedPiece);
  saveItems(step, own, piece.of, pieceLabel(id));
}

/**
 * Drops a piece's folder, but only once the sponsor's entry lacks the piece: that entry would open the folder again.
 */
function concludePiece(step: ChainStep, own: Own<RequesterState>, piece: Digest): void {
  if (own.state.sponsor!.jobs.includes(piece)) return;
  step.observe('piece-concluded', { piece });
  dropFolder(step, own, piece);
}

/** Observes the end of a job whose record is saved, and drops its folder. After a crash this may happen again. */
export function concludePost(step: ChainStep, own: Own<RequesterState>, { summary, model }: EndedJob): void {
  const { job, number, name, status, done, accuracy } = summary;
  const state = model?.state.blob ?? null;
  if (status === 'settled' && accuracy !== null) step.observe('job-evaluated', { job, state, accuracy });
  step.observe('job-concluded', { job, number, name, status, done, state });
  dropFolder(step, own, job);
}

export function finishEndSave(step: ChainStep, own: Own<RequesterState>, isSaved: boolean): void {
  if (isSaved) rememberEnded(own, own.state.filing!, endedKept);
  own.set({ filing: null, ...(!isSaved && { filingFailedIn: step.context.ticks }) });
}

/** Ends a stopped job that never reached the ledger. It leaves no record, and its name is free again. */
export function concludeUndrafted(step: ChainStep, own: Own<RequesterState>, open: JobSummary): void {
  const status = open.reason === bySponsor ? 'cancelled' : 'refused';
  const summary = { ...open, status, isOpen: false, isCancelling: false, done: 0, spent: 0 };
  const end = { summary, asked: null, model: null };
  own.set({ ended: [...own.state.ended, end] });
  concludePost(step, own, end);
}

/** A stopped post ends without the ledger, once a proof shows that no draft of it was executed. */
function advanceUndrafted(step: ChainStep, own: Own<RequesterState>, id: Digest, number: number): void {
  const { folders, sponsorAt, endedAt } = own.state;
  const folder = folders[id]!;
  if (postIn(folder) === undefined) return dropFolder(step, own, id);
  const reason = stopIn(folder);
  if (reason === undefined || sponsorAt < endedAt || !isIdle(accountOf(step, step.profile.self))) return;
  if (postIn(folder)!.piece === undefined) concludeUndrafted(step, own, openSummary(id, number, folder));
  else dropFolder(step, own, id);
}

/**
 * Puts the post's data and first model into the folder, from which workers are served. Drops a post whose number
 * another job has taken on the ledger, and stops a draft that has no post, so that it is never funded.
 */
function reconcilePostData(step: ChainStep, own: Own<RequesterState>, id: Digest): void {
  const folder = own.state.folders[id]!;
  const post = postIn(folder);
  const { job } = folder;
  // Another job has the number, such as a draft that had been given up.
  if (post && job && (job.consent !== post.consent || job.terms.contract !== post.terms.contract)) {
    dropItems(step, own, id, (label) => label === postLabel || label === bundleLabel);
    return reconcilePostData(step, own, id);
  }
  if (post === undefined) {
    if (job?.status === 'draft') putItem(own, id, stopLabel, 0, 'postLost');
    return;
  }
  putItem(own, id, bundleLabel, 0, post.bundle);
  putItem(own, id, stateLabel(post.state.blob), 0, post.state);
}

/** Does the work of a post that needs no transaction: it offers the data, saves paid models, and records the end. */
export function advancePost(step: ChainStep, own: Own<RequesterState>, id: Digest): void {
  const { sponsor, ended, folders, applications } = own.state;
  if (sponsor === null || applications[0]?.job === id) return;
  if (isFiledPiece(own.state, id)) return concludePiece(step, own, id);
  const filed = ended.find(({ summary }) => summary.job === id);
  if (filed !== undefined && !sponsor.jobs.includes(id)) return concludePost(step, own, filed);
  if (filed !== undefined) {
    if (filed.summary.endedAt !== null) return;
    // The ledger has a job that was ended here without it, so that job is followed again.
    own.set({ ended: ended.filter((one) => one !== filed) });
  }
  const number = jobNumberIn(own.state, id)!;
  const { job, items } = folders[id]!;
  if (job === null && number >= sponsor.drafted) return advanceUndrafted(step, own, id, number);
  reconcilePostData(step, own, id);
  saveSeenLease(step, own, id);
  if (deletedLabel in items || (job !== null && hasEnded(job.status))) return recordEnd(step, own, id, number);
  if (job === null || job.done === 0) return;
  // A lease may have been paid while the requester was away.
  const model = obtainModel(step, own, id, job.artifact, job.done);
  if (model.kind === 'ready') saveItems(step, own, id, stateLabel(job.artifact));
}
