/**
 * How a requester reviews a revealed result: it approves the result, disputes it, or demands its delivery through the
 * ledger. The end of the file concludes the scenario's jobs; endings.ts concludes posts.
 */
import { uniform } from '../../../kernel/draws.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { approves, sponsorResponseOf } from '../../../protocols/market/economy/strategies.ts';
import { witnessKey, type MarketJob } from '../../../protocols/market/entries.ts';
import { accuracyTask, appendTask } from '../../../protocols/market/exchange/tasks.ts';
import { hasRules5 } from '../../../protocols/market/parameters.ts';
import type { Own } from '../../chain/client/part.ts';
import { read } from '../../chain/client/reader.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { ensureLeaseRepeated } from '../party/disputing.ts';
import { bundleLabel, fetchState } from '../party/exchange.ts';
import {
  decideOnce,
  dropFolder,
  ensureComputed,
  ensureSaved,
  heldStateOf,
  itemOf,
  putState,
  stateLabel,
} from '../party/folders.ts';
import type { JobScopeOf } from '../party/role.ts';
import { jobTransaction, type PendingTransaction } from '../party/state.ts';
import { modelPrefix, modelsKept, rememberConcluded } from './endings.ts';
import { numberLabel, type RequesterState } from './state.ts';

type At = JobScopeOf<RequesterState>;

/**
 * How many parts of a delivered result one task appends under version 5 of the rules. Each such task writes a blob with
 * all bytes so far, so one task for each part of a large result would take too much memory.
 */
const partsPerJoin = 32;

export const partLabel = (part: number): string => `part ${part}`;

/** The part of a delivery that the requester reads next. */
export function nextPartIn(at: At): number | undefined {
  const { parts, dispute, lease } = at.job;
  if (dispute !== null || lease?.review.includes('demanded') !== true) return undefined;
  return Array.from({ length: parts }, (_, part) => part).find((part) => itemOf(at, partLabel(part)) === undefined);
}

/**
 * Reads a result that the worker has uploaded to the ledger, and joins its parts. A later dispute erases the parts, so
 * each is read as soon as the one before has come.
 */
function readDelivery(at: At): void {
  const next = nextPartIn(at);
  if (next !== undefined) return read(at.step, witnessKey(at.job.id, next));
  const stride = hasRules5(at.own.state.parameters) ? partsPerJoin : 1;
  const chunksOf = (part: number): readonly Uint8Array[] => itemOf<readonly Uint8Array[]>(at, partLabel(part)) ?? [];
  let head: BlobRef | null = null;
  for (let part = 0; itemOf(at, partLabel(part)) !== undefined; part += stride) {
    const chunks = Array.from({ length: stride }, (_, offset) => chunksOf(part + offset)).flat();
    const joined: BlobRef | undefined = ensureComputed(at, `joined ${part}`, appendTask, { head, chunks });
    if (joined === undefined) return;
    head = joined;
  }
  if (head?.blob === at.job.lease!.result) putState(at, head);
}

/** Trains the lease again, and compares the outcome with the revealed result. */
function verifyResult(at: At): 'sound' | 'wrong' | 'pending' {
  const { id, holder, lease } = at.job;
  const bundle = itemOf<BlobRef>(at, bundleLabel);
  const state = fetchState(at, lease!.artifact, [lease!.node, holder]);
  const result = bundle && state && ensureLeaseRepeated(at, bundle, state)?.at(-1);
  if (result === undefined) return 'pending';
  putState(at, result);
  const isConfirmed = decideOnce(at, 'repeated', () => {
    const isSound = result.blob === lease!.result;
    at.step.observe('lease-checked', { job: id, lease: lease!.number, by: 'repetition', isSound });
    return isSound;
  });
  return isConfirmed ? 'sound' : 'wrong';
}

/** Demands a result that the worker has not given, once half of the time for the review has passed. */
function prepareDemand(at: At): PendingTransaction | undefined {
  const { step } = at;
  const { id: job, deadline, lease } = at.job;
  const { parameters } = at.own.state;
  if (lease!.review.includes('demanded')) {
    readDelivery(at);
    return undefined;
  }
  if (2 * (deadline - step.height) > parameters.reviewBlocks) return undefined;
  decideOnce(at, 'demanded', () => {
    step.observe('result-demanded', { job, lease: lease!.number });
    return true;
  });
  return jobTransaction(at, { type: 'dispute', job, lease: lease!.number, about: 'delivery' });
}

/** Returns the approval, dispute or demand of a revealed result. Only a result that is on the disk is approved. */
export function prepareReview(at: At): PendingTransaction | undefined {
  const { step } = at;
  const { id: job, lease } = at.job;
  const { player, workload, parameters } = at.own.state;
  const { number, review, result: digest, artifact, node } = lease!;
  const rechecks = decideOnce(at, 'rechecks', () => uniform(step.dice, `recheck ${job}`) < workload.recheck);
  const response = sponsorResponseOf(player, lease!, rechecks, parameters);
  if (response === 'ignore') return undefined;
  const result = fetchState(at, digest!, [node]);
  const before = heldStateOf(at, artifact);
  // Training keeps the size of the state, so a result of another size is always checked.
  const hasOtherSize = result !== undefined && before !== undefined && result.bytes !== before.bytes;
  if (!review.includes('disputed') && (response !== 'confirm' || hasOtherSize)) {
    const verdict = response === 'dispute' && before !== undefined ? 'wrong' : verifyResult(at);
    if (verdict === 'pending') return undefined;
    if (verdict === 'wrong') {
      if (!ensureSaved(at, stateLabel(artifact))) return undefined;
      return jobTransaction(at, { type: 'dispute', job, lease: number, about: 'lease' });
    }
  }
  if (!approves(player)) return undefined;
  if (heldStateOf(at, digest!) === undefined) return prepareDemand(at);
  return ensureSaved(at, stateLabel(digest!)) ? jobTransaction(at, { type: 'approve', job, lease: number }) : undefined;
}

/**
 * Saves the model of a scenario's job, and drops its folder. After a crash this may happen again. `job` is null if the
 * ledger deleted the entry before the requester saw the job's end.
 */
export function concludeScenarioJob(
  step: ChainStep,
  own: Own<RequesterState>,
  id: Digest,
  job: MarketJob | null,
  state: BlobRef | undefined,
): void {
  const number = own.state.folders[id]!.items[numberLabel]!.value as number;
  const outcome = { job: id, number, status: job?.status ?? 'unknown', done: job?.done ?? null };
  if (state !== undefined) {
    step.save(`${modelPrefix}${number % modelsKept}`, { ...outcome, state });
    rememberConcluded(own, { ...outcome, state });
  }
  step.observe('job-concluded', { ...outcome, state: state?.blob ?? null });
  dropFolder(step, own, id);
}

/** Fetches and measures the final model, and then concludes the job. It waits as long as the ledger has the job. */
export function concludeEnded(at: At): void {
  const { step, own, job } = at;
  const state = fetchState(at, job.artifact, [job.holder]);
  const { test } = own.state.options;
  if (state === undefined) return;
  if (job.status === 'settled' && test !== null) {
    const accuracy = ensureComputed(at, 'accuracy', accuracyTask, { state, test });
    if (accuracy === undefined) return;
    step.observe('job-evaluated', { job: job.id, state: state.blob, accuracy });
  }
  concludeScenarioJob(step, own, job.id, job, state);
}
