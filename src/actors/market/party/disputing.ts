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

export const trainedLabel = 'trained';
const repeatedLabel = 'repetition';

/** Trains the lease again, and returns its correct checkpoints once that task has ended. */
export function ensureLeaseRepeated(at: JobScope, bundle: BlobRef, state: BlobRef): readonly BlobRef[] | undefined {
  const { terms, lease } = at.job;
  const { segments } = at.own.state.parameters;
  const { first, steps } = lease!;
  const input = { bundle, stepGas: terms.stepGas, state, span: { first, steps }, segments, trained: steps };
  return ensureComputed(at, repeatedLabel, trainTask, input, 'check')?.checkpoints;
}

/** The state before a step. */
type Known = { readonly step: number; readonly state: BlobRef | undefined };

/** The checkpoints that the party has computed, as far as they follow correctly from the dispute's first state. */
function heldCheckpoints(at: JobScope): Known[] {
  const lease = at.job.lease!;
  const { whole } = at.job.dispute!;
  const { segments } = at.own.state.parameters;
  const held = itemOf<Trained>(at, trainedLabel) ?? itemOf<Trained>(at, repeatedLabel);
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
function ensureStateBefore(at: JobScope, bundle: BlobRef, target: number): BlobRef | undefined {
  const { whole, range } = at.job.dispute!;
  const agreed = [range, whole].map(({ first, before }) => ({ step: first, state: heldStateOf(at, before) }));
  const [nearest] = [...agreed, ...heldCheckpoints(at)]
    .filter(({ step, state }) => state !== undefined && step <= target)
    .toSorted((a, b) => b.step - a.step);
  if (nearest?.state === undefined || nearest.step === target) return nearest?.state;
  const state = nearest.state;
  const span = { first: nearest.step, steps: target - nearest.step };
  const input = { bundle, stepGas: at.job.terms.stepGas, state, span, segments: 1, trained: span.steps };
  const label = `steps ${span.first} ${span.steps} from ${state.blob}`;
  const reached = ensureComputed(at, label, trainTask, input, 'dispute')?.checkpoints.at(-1);
  if (reached !== undefined) putState(at, reached);
  return reached;
}

/**
 * Whether the party may upload now; asks for the list of uploads if it needs that. The ledger has few places for
 * uploads of several parts. While all are taken, a first part costs a fee and only restarts the turn, so the party
 * waits for a place during the first half of its turn.
 */
function checkUploadPlace(at: JobScope, witness: BlobRef): boolean {
  const { step, job } = at;
  const { uploads, uploadsAt, parameters } = at.own.state;
  const needsPlace = job.parts === 0 && witness.bytes > partBytes;
  const isHalfOver = 2 * (job.deadline - step.height) <= parameters.moveBlocks;
  if (!needsPlace || isHalfOver) return true;
  if (uploadsAt < jobFolderOf(at).shownAt) read(step, uploadsKey);
  const isListCurrent = uploadsAt >= job.deadline - parameters.moveBlocks;
  return isListCurrent && uploads < uploadsMax;
}

function prepareUpload(at: JobScope, witness: BlobRef | undefined): PendingTransaction | undefined {
  if (witness === undefined || !checkUploadPlace(at, witness)) return undefined;
  return jobTransactionSignedBy(at, 'witness', (ordered) => signPart.call({ ...ordered, job: at.job, witness }));
}

/**
 * Prepares the party's next move. A cheater makes the same moves as an honest party: correct midpoints keep it in the
 * dispute as long as any others would, and the ledger accepts only a correct witness.
 */
export function prepareDisputeMove(at: JobScope, turn: 'split' | 'choose' | 'witness'): PendingTransaction | undefined {
  const { id: job, move, dispute } = at.job;
  const { subject, range, middle } = dispute!;
  if (subject === 'delivery') return prepareUpload(at, heldStateOf(at, range.after));
  const bundle = itemOf<BlobRef>(at, bundleLabel);
  const step = range.first + (turn === 'witness' ? 0 : firstHalfOf(range).steps);
  const state = bundle && ensureStateBefore(at, bundle, step);
  if (bundle === undefined || state === undefined) return undefined;
  if (turn === 'witness') {
    return prepareUpload(at, ensureComputed(at, `witness ${step} ${state.blob}`, witnessTask, { bundle, state, step }));
  }
  if (turn === 'split') return jobTransaction(at, { type: turn, job, move, middle: state.blob });
  return jobTransaction(at, { type: turn, job, move, half: state.blob === middle ? 'second' : 'first' });
}
