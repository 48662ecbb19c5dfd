/** The moves of a dispute. Both sides compute from the state on which they agree, so both need only the bundle and that state. */
import type { BlobRef } from '../../../kernel/blobs.ts';
import { signPart } from '../../../protocols/market-exchange/acts.ts';
import { trainTask, witnessTask } from '../../../protocols/market-exchange/tasks.ts';
import { firstHalfOf } from '../../../protocols/market/duties.ts';
import type { Span } from '../../../protocols/work-proof/terms.ts';
import { bundleLabel } from './exchange.ts';
import { itemOf, made, putState, stateOf } from './folders.ts';
import { wishIn, wishOf } from './state.ts';
import type { Case, Wish } from './state.ts';

function stateAfter(at: Case, bundle: BlobRef, state: BlobRef, span: Span): BlobRef | undefined {
  const input = { bundle, stepGas: at.job.terms.stepGas, state, span, segments: 1, trained: span.steps };
  const reached = made(at, `steps ${span.first} ${span.steps} from ${state.blob}`, trainTask, input, 'dispute')?.checkpoints.at(-1);
  if (reached !== undefined) putState(at, reached);
  return reached;
}

/** The true checkpoints of the lease. */
export function repeatedLease(at: Case, bundle: BlobRef, state: BlobRef): readonly BlobRef[] | undefined {
  const { job: { terms: { stepGas }, lease }, own: { state: { parameters: { segments } } } } = at;
  const { first, steps } = lease!;
  const input = { bundle, stepGas, state, span: { first, steps }, segments, trained: steps };
  return made(at, 'repetition', trainTask, input, 'check')?.checkpoints;
}

/** A restart loses the middles, and the party computes from the start of the dispute again. */
function agreedState(at: Case, bundle: BlobRef): BlobRef | undefined {
  const { whole, range } = at.job.dispute!;
  const start = stateOf(at, whole.before);
  return stateOf(at, range.before) ?? (start && stateAfter(at, bundle, start, { first: whole.first, steps: range.first - whole.first }));
}

const upload = (at: Case, witness: BlobRef | undefined): Wish | undefined =>
  witness && wishIn(at, 'witness', (ordered) => signPart.call({ ...ordered, job: at.job, witness }));

/** A cheater makes the same moves: true middles keep it in the game as long as any, and only a true witness is ever accepted. */
export function moveOf(at: Case, turn: 'split' | 'choose' | 'witness'): Wish | undefined {
  const { id: job, move, dispute } = at.job;
  const { subject, range, middle } = dispute!;
  if (subject === 'delivery') return upload(at, stateOf(at, range.after));
  const bundle = itemOf<BlobRef>(at, bundleLabel);
  const state = bundle && agreedState(at, bundle);
  if (bundle === undefined || state === undefined) return undefined;
  const step = range.first;
  if (turn === 'witness') return upload(at, made(at, `witness ${step} ${state.blob}`, witnessTask, { bundle, state, step }));
  const found = stateAfter(at, bundle, state, firstHalfOf(range))?.blob;
  if (found === undefined) return undefined;
  if (turn === 'split') return wishOf(at, { type: turn, job, move, middle: found });
  return wishOf(at, { type: turn, job, move, half: found === middle ? 'second' : 'first' });
}
