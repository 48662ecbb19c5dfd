/** The moves of a dispute. Each side computes from the nearest true state that it holds. */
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
import { itemOf, made, putState, stateOf } from './folders.ts';
import { folderOf, wishIn, wishOf, type Case, type Wish } from './state.ts';

export const trainedLabel = 'trained';
const repeatedLabel = 'repetition';

/** The true checkpoints of the lease. */
export function repeatedLease(at: Case, bundle: BlobRef, state: BlobRef): readonly BlobRef[] | undefined {
  const {
    job: {
      terms: { stepGas },
      lease,
    },
    own: {
      state: {
        parameters: { segments },
      },
    },
  } = at;
  const { first, steps } = lease!;
  const input = { bundle, stepGas, state, span: { first, steps }, segments, trained: steps };
  return made(at, repeatedLabel, trainTask, input, 'check')?.checkpoints;
}

/** The state before a step. */
type Known = { readonly step: number; readonly state: BlobRef | undefined };

/**
 * The checkpoints of its own training or repetition, as far as they truly follow from the first state of the dispute.
 */
function heldCheckpoints(at: Case): Known[] {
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
 * It keeps each middle, so a later move can start there. With its checkpoints, a party computes less than one segment.
 */
function stateBefore(at: Case, bundle: BlobRef, target: number): BlobRef | undefined {
  const { whole, range } = at.job.dispute!;
  const agreed = [range, whole].map(({ first, before }) => ({ step: first, state: stateOf(at, before) }));
  const [nearest] = [...agreed, ...heldCheckpoints(at)]
    .filter(({ step, state }) => state !== undefined && step <= target)
    .toSorted((a, b) => b.step - a.step);
  if (nearest?.state === undefined || nearest.step === target) return nearest?.state;
  const state = nearest.state;
  const span = { first: nearest.step, steps: target - nearest.step };
  const input = { bundle, stepGas: at.job.terms.stepGas, state, span, segments: 1, trained: span.steps };
  const reached = made(
    at,
    `steps ${span.first} ${span.steps} from ${state.blob}`,
    trainTask,
    input,
    'dispute',
  )?.checkpoints.at(-1);
  if (reached !== undefined) putState(at, reached);
  return reached;
}

/**
 * While all places for uploads are taken, a first part only buys a new turn for its fee. So it waits for half of the
 * turn.
 */
function waitsForPlace(at: Case, witness: BlobRef): boolean {
  const {
    step,
    job: { parts, deadline },
    own: {
      state: {
        uploads,
        uploadsAt,
        parameters: { moveBlocks },
      },
    },
  } = at;
  if (parts > 0 || witness.bytes <= partBytes || 2 * (deadline - step.height) <= moveBlocks) return false;
  if (uploadsAt < folderOf(at).shownAt) read(step, uploadsKey);
  return uploadsAt < deadline - moveBlocks || uploads >= uploadsMax;
}

function upload(at: Case, witness: BlobRef | undefined): Wish | undefined {
  if (witness === undefined || waitsForPlace(at, witness)) return undefined;
  return wishIn(at, 'witness', (ordered) => signPart.call({ ...ordered, job: at.job, witness }));
}

/**
 * A cheater makes the same moves: true middles keep it in the game as long as any, and only a true witness is ever
 * accepted.
 */
export function moveOf(at: Case, turn: 'split' | 'choose' | 'witness'): Wish | undefined {
  const { id: job, move, dispute } = at.job;
  const { subject, range, middle } = dispute!;
  if (subject === 'delivery') return upload(at, stateOf(at, range.after));
  const bundle = itemOf<BlobRef>(at, bundleLabel);
  const step = range.first + (turn === 'witness' ? 0 : firstHalfOf(range).steps);
  const state = bundle && stateBefore(at, bundle, step);
  if (bundle === undefined || state === undefined) return undefined;
  if (turn === 'witness') {
    return upload(at, made(at, `witness ${step} ${state.blob}`, witnessTask, { bundle, state, step }));
  }
  if (turn === 'split') return wishOf(at, { type: turn, job, move, middle: state.blob });
  return wishOf(at, { type: turn, job, move, half: state.blob === middle ? 'second' : 'first' });
}
