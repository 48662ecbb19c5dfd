/** What a requester does with a revealed result, and with a job that has ended. */
import { uniform } from '../../../kernel/draws.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { approves, sponsorResponseOf } from '../../../protocols/market/economy/strategies.ts';
import { witnessKey, type MarketJob } from '../../../protocols/market/entries.ts';
import { accuracyTask, appendTask } from '../../../protocols/market/exchange/tasks.ts';
import type { Own } from '../../chain/client/part.ts';
import { read } from '../../chain/client/reader.ts';
import type { Step } from '../../chain/client/step.ts';
import { repeatedLease } from '../party/disputing.ts';
import { bundleLabel, fetchedState } from '../party/exchange.ts';
import { decided, dropFolder, itemOf, keeps, made, putState, stateLabel, stateOf } from '../party/folders.ts';
import type { CaseOf } from '../party/role.ts';
import { wishOf, type Wish } from '../party/state.ts';
import { modelPrefix, modelsKept, rememberConcluded } from './endings.ts';
import { numberLabel, type State } from './state.ts';

type At = CaseOf<State>;

export const partLabel = (part: number): string => `part ${part}`;

/** The part of a delivery that the requester reads next. */
export function nextPartIn(at: At): number | undefined {
  const { parts, dispute, lease } = at.job;
  if (dispute !== null || lease?.review.includes('demanded') !== true) return undefined;
  return Array.from({ length: parts }, (_, part) => part).find((part) => itemOf(at, partLabel(part)) === undefined);
}

/** A later dispute erases the parts, so it reads each as soon as it has the one before. */
function readDelivery(at: At): void {
  const next = nextPartIn(at);
  if (next !== undefined) return read(at.step, witnessKey(at.job.id, next));
  let head: BlobRef | null | undefined = null;
  for (let part = 0; head !== undefined && itemOf(at, partLabel(part)) !== undefined; part += 1) {
    head = made(at, `joined ${part}`, appendTask, {
      head,
      chunks: itemOf<readonly Uint8Array[]>(at, partLabel(part))!,
    });
  }
  if (head?.blob === at.job.lease!.result) putState(at, head);
}

/** Undefined until it has trained the lease itself. */
function isTrueResult(at: At): boolean | undefined {
  const {
    step,
    job: { id, holder, lease },
  } = at;
  const bundle = itemOf<BlobRef>(at, bundleLabel);
  const state = fetchedState(at, lease!.artifact, [lease!.node, holder]);
  const result = bundle && state && repeatedLease(at, bundle, state)?.at(-1);
  if (result === undefined) return undefined;
  putState(at, result);
  return decided(at, 'repeated', () => {
    const isSound = result.blob === lease!.result;
    step.observe('lease-checked', { job: id, lease: lease!.number, by: 'repetition', isSound });
    return isSound;
  });
}

/** It demands the result when half of the time for a review is left. */
function demandOf(at: At): Wish | undefined {
  const {
    step,
    job: { id: job, deadline, lease },
    own: {
      state: { parameters },
    },
  } = at;
  if (lease!.review.includes('demanded')) return void readDelivery(at);
  if (2 * (deadline - step.height) > parameters.reviewBlocks) return undefined;
  decided(at, 'demanded', () => {
    step.observe('result-demanded', { job, lease: lease!.number });
    return true;
  });
  return wishOf(at, { type: 'dispute', job, lease: lease!.number, about: 'delivery' });
}

/**
 * It approves only a result that is on its disk. A step keeps the size of the state, so a result of another size is
 * false.
 */
export function reviewOf(at: At): Wish | undefined {
  const {
    step,
    job: { id: job, lease },
    own: {
      state: { player, workload, parameters },
    },
  } = at;
  const { number, review, result: digest, artifact, node } = lease!;
  const rechecks = decided(at, 'rechecks', () => uniform(step.dice, `recheck ${job}`) < workload.recheck);
  const response = sponsorResponseOf(player, lease!, rechecks, parameters);
  if (response === 'ignore') return undefined;
  const result = fetchedState(at, digest!, [node]);
  const before = stateOf(at, artifact);
  const isOdd = result !== undefined && before !== undefined && result.bytes !== before.bytes;
  if (!review.includes('disputed') && (response !== 'confirm' || isOdd)) {
    const isSound = response === 'dispute' && before !== undefined ? false : isTrueResult(at);
    if (isSound === undefined) return undefined;
    if (!isSound) {
      return keeps(at, stateLabel(artifact))
        ? wishOf(at, { type: 'dispute', job, lease: number, about: 'lease' })
        : undefined;
    }
  }
  if (!approves(player)) return undefined;
  if (stateOf(at, digest!) === undefined) return demandOf(at);
  return keeps(at, stateLabel(digest!)) ? wishOf(at, { type: 'approve', job, lease: number }) : undefined;
}

/**
 * `job` is null if the ledger deleted the entry before the requester saw its end. After a crash it may conclude a job
 * again.
 */
export function conclude(
  step: Step,
  own: Own<State>,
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

/** It waits for the last model as long as the ledger has the job. */
export function concludeEnded(at: At): void {
  const { step, own, job } = at;
  const state = fetchedState(at, job.artifact, [job.holder]);
  const { test } = own.state.options;
  if (state === undefined) return;
  if (job.status === 'settled' && test !== null) {
    const accuracy = made(at, 'accuracy', accuracyTask, { state, test });
    if (accuracy === undefined) return;
    step.observe('job-evaluated', { job: job.id, state: state.blob, accuracy });
  }
  conclude(step, own, job.id, job, state);
}
