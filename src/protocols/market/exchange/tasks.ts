/** What the parties compute. A task's `work` is its gas, so a device's speed decides how long a lease takes. */
import { sha256Pure } from '../../../crypto/digest.ts';
import { decode, encode, type Value, type ValueMap } from '../../../kernel/codec.ts';
import { childKey, seedKey } from '../../../kernel/draws.ts';
import { concatBytes, equalBytes, fromHex } from '../../../kernel/encoding/bytes.ts';
import { TaskRefused, type TaskContext, type TaskDefinition } from '../../../kernel/node/tasks.ts';
import type { BlobRef, Sha256 } from '../../../kernel/storage/blobs.ts';
import { decodeDataset, selectSamples, type Dataset } from '../../../ml/data/dataset.ts';
import { permutation, streamOf } from '../../../ml/streams.ts';
import type { Digest } from '../../chain/simplex/votes.ts';
import { partBytes } from '../calls.ts';
import { claimedCheckpoints, falseSegmentOf } from '../economy/strategies.ts';
import { checkSegment, openSegment, stateIn, type Finding } from '../work-proof/audits.ts';
import { solveTicket, ticketDigest, ticketGas } from '../work-proof/difficulty.ts';
import { accuracyOf, makeJob, type Job, type JobKind } from '../work-proof/kinds.ts';
import { fitsWitness, pickWitnessLimit, witnessLimitOf, witnessOf, type WitnessLimit } from '../work-proof/referee.ts';
import { termsOf, type Span, type Terms, type Work } from '../work-proof/terms.ts';
import { leastStepGas, stepGasFloor } from '../work-proof/training.ts';
import { bundleBatchesMax } from './messages.ts';
import { sharedFinding } from './repeated-checks.ts';

/** A role makes each input from values that a schema or a proof has passed. The blobs may be hostile. */
export interface MarketTask<Input extends ValueMap, Result extends Value> extends TaskDefinition {
  readonly perform: (input: Input, context: TaskContext) => Result;
}

/** About two milliseconds. */
const smallGas = 2_000_000;

export function defineTask<Input extends ValueMap, Result extends Value>(
  verb: string,
  gasOf: (input: Input) => number,
  perform: (input: Input, context: TaskContext) => Result,
): MarketTask<Input, Result> {
  const work = (input: Value): number => gasOf(input as Input);
  const run = (input: Value, context: TaskContext): Value => perform(input as Input, context);
  return { name: `market/${verb}`, version: 1, work, small: (input) => work(input) <= smallGas, run, perform };
}

const bytesType = 2;
const listType = 4;

/** The length that the CBOR head at `at` states, and the head's end. Undefined for a head of another major type. */
function headAt(
  bytes: Uint8Array,
  at: number,
  type: number,
): { readonly length: number; readonly end: number } | undefined {
  const short = (bytes[at] ?? 0) - 32 * type;
  if (short < 0 || short > 26) return undefined;
  if (short < 24) return { length: short, end: at + 1 };
  const end = at + 1 + (1 << (short - 24));
  return { length: bytes.subarray(at + 1, end).reduce((sum, byte) => 256 * sum + byte, 0), end };
}

/** Reads only heads. Decoding makes an object of each item, nested ones too, and an item may take one byte. */
function batchesIn(bytes: Uint8Array): number | undefined {
  const list = headAt(bytes, 0, listType);
  if (list === undefined || list.length < 2 || list.length > 1 + bundleBatchesMax) return undefined;
  for (let [part, at] = [0, list.end]; part < list.length; part += 1) {
    const head = headAt(bytes, at, bytesType);
    if (head === undefined) return undefined;
    at = head.end + head.length;
  }
  return list.length - 1;
}

/** A bundle's blob is a list of byte strings: the code, and then the batches. */
function workIn(bytes: Uint8Array, stepGas: number): Work | undefined {
  const parts = batchesIn(bytes) === undefined ? undefined : decode(bytes);
  return Array.isArray(parts) ? { code: parts[0]!, batches: parts.slice(1), stepGas } : undefined;
}

type OfBundle = { readonly bundle: BlobRef };
type OfWork = OfBundle & { readonly stepGas: number; readonly span: Span };
type OfState = { readonly state: BlobRef };

/** Reads a bundle's blob. */
export function workOf({ bundle, stepGas = 0 }: OfBundle & Partial<OfWork>, { read }: TaskContext): Work {
  const work = workIn(read(bundle), stepGas);
  if (work === undefined) throw new TaskRefused('malformedBundle');
  return work;
}

/** Hashing or copying a byte costs about one gas. */
const bundleGas = ({ bundle }: OfBundle): number => bundle.bytes;

/**
 * An input shows only the sizes of its blobs. The rest of the floor is within `stepGas`, or `checkFitTask` has refused
 * the job.
 */
const stepsGas = (steps: number, { stepGas, state }: OfWork & Partial<OfState>): number =>
  steps * Math.max(stepGas, leastStepGas(state?.bytes ?? 0));

/** `train` is null for a surrogate. */
export type JobRecipe = WitnessLimit & {
  readonly kind: JobKind;
  readonly seed: number;
  readonly steps: number;
  readonly stepGas: number;
  readonly batch: number;
  readonly hidden: number;
  readonly rate: number;
  readonly train: BlobRef | null;
};

/** A job holds only the rows that its steps use, drawn by its seed. Throws `JobRefused`. */
export function jobFrom(recipe: Omit<JobRecipe, 'train'>, train: Dataset | undefined): Job {
  const { kind, seed, steps, stepGas, batch, hidden, rate } = recipe;
  if (train === undefined) return makeJob(kind, { seed, stepGas });
  const rows = permutation(train.labels.length, streamOf(childKey(seedKey(seed, 0), 'rows'))).subarray(
    0,
    steps * batch,
  );
  return makeJob(kind, { seed, batch, hidden, rate, data: selectSamples(train, rows), ...pickWitnessLimit(recipe) });
}

export type MadeJob = OfBundle & OfState & { readonly terms: Terms };

const recipeGas = ({ train }: JobRecipe): number => train?.bytes ?? 0;

export const makeJobTask = defineTask('make-job', recipeGas, (recipe, { read, write, sha256 }): MadeJob => {
  const { work, state } = jobFrom(
    recipe,
    recipe.train === null ? undefined : decodeDataset(read(recipe.train), 'the training set'),
  );
  return { bundle: write(encode([work.code, ...work.batches])), state: write(state), terms: termsOf(work, sha256) };
});

export const checkBundleTask = defineTask(
  'check-bundle',
  bundleGas,
  ({ bundle, terms }: OfBundle & { readonly terms: Terms }, { read, sha256 }): boolean => {
    const bytes = read(bundle);
    const work = batchesIn(bytes) === terms.batches ? workIn(bytes, terms.stepGas) : undefined;
    const found = work && termsOf(work, sha256);
    return found?.contract === terms.contract && found.data === terms.data;
  },
);

export type Fit = 'fits' | 'stepGasTooLow' | 'witnessTooLarge';

function fitOf(work: Work, state: Uint8Array, limit: WitnessLimit): Fit {
  if (work.stepGas < stepGasFloor(work, state)) return 'stepGasTooLow';
  return fitsWitness(work, state, limit) ? 'fits' : 'witnessTooLarge';
}

export const checkFitTask = defineTask(
  'check-fit',
  bundleGas,
  (input: OfBundle & OfState & WitnessLimit & { readonly stepGas: number }, context): Fit =>
    fitOf(workOf(input, context), context.read(input.state), input),
);

export type Trained = { readonly checkpoints: readonly BlobRef[]; readonly falseSegment: number | null };

/** An honest party has `trained` equal to the steps of the span. */
export const trainTask = defineTask(
  'train',
  (input: OfWork & OfState & { readonly segments: number; readonly trained: number }) => stepsGas(input.trained, input),
  (input, context): Trained => {
    const claim = {
      work: workOf(input, context),
      state: context.read(input.state),
      span: input.span,
      trained: input.trained,
    };
    const checkpoints = claimedCheckpoints(claim, input.segments).map((state) => context.write(state));
    return { checkpoints, falseSegment: falseSegmentOf(claim, input.segments) };
  },
);

export const openTask = defineTask(
  'open',
  (input: OfWork & OfState) => stepsGas(input.span.steps, input),
  (input, context): BlobRef =>
    context.write(openSegment(workOf(input, context), context.read(input.state), input.span)),
);

/** `share` is what a check costs beside training the steps. */
type Check = OfWork &
  WitnessLimit & {
    readonly opening: BlobRef;
    readonly before: Digest;
    readonly after: Digest;
    readonly seed: BlobRef;
    readonly share: number;
  };

/** `state` is the one before the segment, which the auditor needs in a dispute. */
export type Checked = { readonly finding: Finding; readonly state: BlobRef | null };

/** An auditor has to defend what it confirms, so a state that does not fit is unreadable. */
function findingOf(input: Check, context: TaskContext): Finding {
  const { read, sha256 = sha256Pure } = context;
  const work = workOf(input, context);
  const opening = read(input.opening);
  const state = stateIn(opening);
  if (state === undefined || fitOf(work, state, input) !== 'fits') return 'unreadable';
  // The opening is large, and its name is its digest.
  const digestOf: Sha256 = (bytes) => (bytes === opening ? fromHex(input.opening.blob) : sha256(bytes));
  return checkSegment(work, opening, input.span, input.before, input.after, read(input.seed), digestOf, input);
}

export const checkTask = defineTask(
  'check',
  (input: Check) => Math.ceil(stepsGas(input.span.steps, input) * input.share),
  (input, context): Checked => {
    const { bundle, stepGas, span, opening, before, after } = input;
    const bytes = context.read(opening);
    const state = stateIn(bytes);
    const finding = sharedFinding(
      [bundle.blob, stepGas, span.first, span.steps, opening.blob, before, after, witnessLimitOf(input)].join(' '),
      () => findingOf(input, context),
      () => equalBytes(bytes, openSegment(workOf(input, context), state!, span)),
    );
    return { finding, state: finding === 'unreadable' ? null : context.write(state!.slice()) };
  },
);

export const witnessTask = defineTask(
  'witness',
  bundleGas,
  (input: OfBundle & OfState & { readonly step: number }, context): BlobRef =>
    context.write(witnessOf(workOf(input, context), context.read(input.state), input.step, context.sha256)),
);

/** Joins the parts of a result that was delivered on the chain. */
export const appendTask = defineTask(
  'append',
  ({ head }: { readonly head: BlobRef | null; readonly chunks: readonly Uint8Array[] }) =>
    (head?.bytes ?? 0) + partBytes,
  ({ head, chunks }, { read, write }): BlobRef =>
    write(concatBytes(head === null ? new Uint8Array(0) : read(head), ...chunks)),
);

export type Solved = { readonly nonce: number; readonly digest: Digest };

/** `target` is hexadecimal. */
type Puzzle = { readonly challenge: Digest; readonly target: string; readonly first: number; readonly tries: number };

export const ticketTask = defineTask(
  'ticket',
  ({ tries }: Puzzle) => tries * ticketGas,
  (puzzle): Solved | null => {
    const nonce = solveTicket(puzzle.challenge, BigInt(`0x${puzzle.target}`), puzzle.first, puzzle.tries);
    return nonce === undefined ? null : { nonce, digest: ticketDigest(puzzle.challenge, nonce) };
  },
);

/** A state that is no model, as a cheater leaves it, classifies nothing. */
export const accuracyTask = defineTask(
  'accuracy',
  ({ test }: OfState & { readonly test: BlobRef }) => 10 * test.bytes,
  ({ state, test }, { read }): number => accuracyOf(read(state), decodeDataset(read(test), 'the test set')) ?? 0,
);

export const exchangeTasks: readonly TaskDefinition[] = [
  makeJobTask,
  checkBundleTask,
  checkFitTask,
  trainTask,
  openTask,
  checkTask,
  witnessTask,
  appendTask,
  ticketTask,
  accuracyTask,
];
