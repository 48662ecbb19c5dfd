/**
 * Prepares a party's moves in a dispute, which bisects a lease down to one step that the ledger can check. Each side
 * computes the states that it needs from the nearest correct state that it holds.
 */
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { uploadsMax } from '../../../protocols/market/audits/disputes.ts';
import { partBytes } from '../../../protocols/market/calls.ts';
import { uploadsKey } from '../../../protocols/market/entries.ts';
import { signPart } from '../../../protocols/market/exchange/acts.ts';
import { trainTask, witnessTask, type Trained } from '../../../protocols/market/exchange/tasks.ts';
import { firstHalfOf } from '../../../protocols/market/jobs/duties.ts';
import { segmentCount, segmentOf } from '../../../protocols/market/work-proof/terms.ts';
import { read } from '../../chain/client/reader.ts';
import { bundleLabel } from './exchange.ts';
import { ensureComputed, heldStateOf, itemOf, putState } from './folders.ts';
import {
  jobFolderOf,
  jobTransaction,
  jobTransactionSignedBy,
  type JobScope,
  type PendingTransaction,
} from './state.ts';

/** The label of the item that holds the checkpoints which a provider has trained in its lease. */
export const trainedLabel = 'trained';
const repeatedLabel = 'repetition';

/** Trains the lease again, and returns its correct checkpoints once that task has ended. */
export function ensureLeaseRepeated(scope: JobScope, bundle: BlobRef, state: BlobRef): readonly BlobRef[] | undefined {
  const { terms, lease } = scope.job;
  const { segments } = scope.own.state.parameters;
  const { first, steps } = lease!;
  const input = { bundle, stepGas: terms.stepGas, state, span: { first, steps }, segments, trained: steps };
  return ensureComputed(scope, repeatedLabel, trainTask, input, 'check')?.checkpoints;
}

/** The model's state before a training step, if the party has that state. */
type KnownState = { readonly step: number; readonly state: BlobRef | undefined };

/** The checkpoints that the party has computed, as far as they follow correctly from the dispute's first state. */
function heldCheckpoints(scope: JobScope): KnownState[] {
  const lease = scope.job.lease!;
  const { whole } = scope.job.dispute!;
  const { segments } = scope.own.state.parameters;
  const held = itemOf<Trained>(scope, trainedLabel) ?? itemOf<Trained>(scope, repeatedLabel);
  const count = Math.min(segmentCount(lease, segments), (held?.falseSegment ?? Infinity) + 1);
  const known = (held?.checkpoints ?? [])
    .slice(0, count)
    .map((state, index) => ({ step: segmentOf(lease, segments, index).first, state }));
  return known.some(({ step, state }) => step === whole.first && state.blob === whole.before) ? known : [];
}

/**
 * Computes the state before the step `target`, and keeps it so that a later move can start there. A party that holds
 * the lease's checkpoints computes less than one segment.
 */
function ensureStateBefore(scope: JobScope, bundle: BlobRef, target: number): BlobRef | undefined {
  const { whole, range } = scope.job.dispute!;
  const agreed = [range, whole].map(({ first, before }) => ({ step: first, state: heldStateOf(scope, before) }));
  const [nearest] = [...agreed, ...heldCheckpoints(scope)]
    .filter(({ step, state }) => state !== undefined && step <= target)
    .toSorted((a, b) => b.step - a.step);
  if (nearest?.state === undefined || nearest.step === target) return nearest?.state;
  const state = nearest.state;
  const span = { first: nearest.step, steps: target - nearest.step };
  const input = { bundle, stepGas: scope.job.terms.stepGas, state, span, segments: 1, trained: span.steps };
  const label = `steps ${span.first} ${span.steps} from ${state.blob}`;
  const reached = ensureComputed(scope, label, trainTask, input, 'dispute')?.checkpoints.at(-1);
  if (reached !== undefined) putState(scope, reached);
  return reached;
}

/**
 * Whether the party may upload its witness now. Asks for a proof of the running uploads if that is needed.
 *
 * The ledger allows only a few uploads of several parts at once. While it is at that limit, sending a first part costs
 * a fee and only restarts the party's turn. So the party waits for a free place during the first half of its turn.
 */
function checkUploadPlace(scope: JobScope, witness: BlobRef): boolean {
  const { step, job } = scope;
  const { uploads, uploadsAt, parameters } = scope.own.state;
  const needsPlace = job.parts === 0 && witness.bytes > partBytes;
  const isHalfOver = 2 * (job.deadline - step.height) <= parameters.moveBlocks;
  if (!needsPlace || isHalfOver) return true;
  if (uploadsAt < jobFolderOf(scope).shownAt) read(step, uploadsKey);
  const isListCurrent = uploadsAt >= job.deadline - parameters.moveBlocks;
  return isListCurrent && uploads < uploadsMax;
}

function prepareUpload(scope: JobScope, witness: BlobRef | undefined): PendingTransaction | undefined {
  if (witness === undefined || !checkUploadPlace(scope, witness)) return undefined;
  return jobTransactionSignedBy(scope, 'witness', (ordered) => signPart.call({ ...ordered, job: scope.job, witness }));
}

/**
 * Prepares the party's next move in a dispute. A cheater makes the same moves as an honest party, because lying gains
 * it nothing: a false midpoint would not prolong the dispute, and the ledger accepts only a correct witness.
 */
export function prepareDisputeMove(
  scope: JobScope,
  turn: 'split' | 'choose' | 'witness',
): PendingTransaction | undefined {
  const { id: job, move, dispute } = scope.job;
  const { subject, range, middle } = dispute!;
  if (subject === 'delivery') return prepareUpload(scope, heldStateOf(scope, range.after));
  const bundle = itemOf<BlobRef>(scope, bundleLabel);
  const step = range.first + (turn === 'witness' ? 0 : firstHalfOf(range).steps);
  const state = bundle && ensureStateBefore(scope, bundle, step);
  if (bundle === undefined || state === undefined) return undefined;
  if (turn === 'witness') {
    return prepareUpload(
      scope,
      ensureComputed(scope, `witness ${step} ${state.blob}`, witnessTask, { bundle, state, step }),
    );
  }
  if (turn === 'split') return jobTransaction(scope, { type: turn, job, move, middle: state.blob });
  return jobTransaction(scope, { type: turn, job, move, half: state.blob === middle ? 'second' : 'first' });
}
