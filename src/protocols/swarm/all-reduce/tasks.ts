/**
 * The arithmetic of all-reduce. A task reports another member's unfit values in its result, and fails only for this
 * member's own.
 *
 * With error feedback a member keeps two vectors in one blob, as in DoubleSqueeze (H. Tang et al., 2019): the error of
 * what it sent as a sender, and then that of what it sent as a reducer. Both are in units of its own vector.
 */
import type { Value } from '../../../kernel/codec.ts';
import { seedKey } from '../../../kernel/draws.ts';
import { TaskRefused, type TaskContext, type TaskDefinition } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { CompressionRefused, decompress, type Compression } from '../../../ml/compression/compression.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../ml/floats.ts';
import { nearestMergeable, wideMax } from '../../../ml/merging/merge.ts';
import { aggregateUpdates, refusalOf, type AggregationRule } from '../../../ml/rules/aggregation-rule.ts';
import { aggregationWork } from '../../../ml/rules/rule-work.ts';
import { aggregateBeside } from '../../../ml/rules/untrained-tensors.ts';
import { streamOf } from '../../../ml/streams.ts';
import { weightedSum } from '../../../ml/vector-arithmetic.ts';
import { sketchBuckets } from './messages.ts';
import { cloudOf, distanceOf, normOf, sketchOf } from './sketches.ts';
import { compressPart, countSides, decompressPart, splitSides, type Span } from './spans.ts';

type Method = Compression | null;
type OfPart = { readonly compression: Method; readonly span: Span };
type OfVector = { readonly compression: Method; readonly spans: readonly Span[] };
type Pieces = readonly (BlobRef | null)[];
type Term = { readonly values: BlobRef; readonly weight: number };
type Unfit = { readonly index: number; readonly words: string };
type Encoded = { readonly values: BlobRef; readonly error: BlobRef | null };

export type CutInput = OfVector & {
  readonly me: number;
  readonly vector: BlobRef;
  readonly residual: BlobRef | null;
  readonly isRobust: boolean;
  readonly seed: number;
};
/** `owed` is the residual with the vector added to its first half; null without error feedback. */
export type CutResult = { readonly pieces: Pieces; readonly owed: BlobRef | null };
/** `own` is the whole vector if `isExact`, and otherwise the piece. */
export type AddInput = OfPart & {
  readonly passed: Term | null;
  readonly own: BlobRef;
  readonly isExact: boolean;
  readonly ownWeight: number;
  readonly seed: number;
};
export type AddResult = Encoded & { readonly unfit: string | null };
export type InspectInput = OfPart & { readonly values: BlobRef };
export type ScaleInput = InspectInput & { readonly factor: number };
export type ReduceInput = OfPart & {
  readonly rule: AggregationRule;
  readonly terms: readonly Term[];
  readonly ownWeight: number;
  readonly owed: BlobRef | null;
  readonly isShared: boolean;
  readonly seed: number;
};
export type ReduceResult = {
  readonly values: BlobRef | null;
  readonly error: BlobRef | null;
  readonly unfit: readonly Unfit[];
  readonly refusal: string | null;
};
export type SketchInput = OfVector & { readonly pieces: Pieces; readonly seed: number };
export type CheckInput = SketchInput & {
  readonly rule: AggregationRule;
  readonly tolerance: number;
  readonly vector: BlobRef;
  readonly results: Pieces;
  readonly ringMeans: readonly boolean[];
  readonly sketches: readonly BlobRef[];
};
export type CheckResult = { readonly failed: readonly Unfit[]; readonly refusal: string | null };
export type JoinInput = OfVector & {
  readonly lostParts: 'zero' | 'local';
  readonly me: number;
  readonly vector: BlobRef;
  readonly owed: BlobRef | null;
  readonly sharedError: BlobRef | null;
  readonly parts: readonly {
    readonly piece: BlobRef | null;
    readonly values: BlobRef | null;
    readonly hopError: BlobRef | null;
    readonly isPlain: boolean;
    readonly isCounted: boolean;
  }[];
};
export type JoinResult = {
  readonly mean: BlobRef;
  readonly residual: BlobRef | null;
  readonly unfit: readonly Unfit[];
};

const lengthOf = (spans: readonly Span[]): number => spans.reduce((sum, { length }) => sum + length, 0);
const within = (vector: Float32Array, { offset, length }: Span): Float32Array =>
  vector.subarray(offset, offset + length);
const floatsOf = (ref: BlobRef, context: TaskContext): Float32Array => floatsOfBytes(context.read(ref));
const secondHalf = (both: Float32Array): Float32Array => both.subarray(both.length / 2);

function addTimes(into: Float32Array, vector: Float32Array, factor: number): Float32Array {
  for (let index = 0; index < into.length; index += 1) into[index]! += factor * vector[index]!;
  return into;
}

/** The values, or why they are unfit. */
function decodePart(method: Method, ref: BlobRef, span: Span, context: TaskContext): Float32Array | string {
  try {
    return decompressPart(method, span, context.read(ref));
  } catch (error) {
    if (error instanceof CompressionRefused) return error.message;
    throw error;
  }
}

function meanOf(vectors: readonly Float32Array[], weights: readonly number[]): Float32Array {
  const total = weights.reduce((sum, weight) => sum + weight, 0);
  return new Float32Array(
    weightedSum(
      vectors,
      weights.map((weight) => weight / total),
    ),
  );
}

/**
 * 2^48. Compression refuses far larger values, with which a Byzantine member could otherwise make an honest one's task
 * fail.
 */
const magnitudeMax = 281_474_976_710_656;

/**
 * Clamps `mean` in place. `errorScale` turns an error of the mean into one of this member's vector; null keeps no
 * error.
 */
function encodePart(
  method: Method,
  span: Span,
  mean: Float32Array,
  seed: number,
  errorScale: number | null,
  context: TaskContext,
): Encoded {
  // Numbers that travel as float32, such as running variances, have all the range that a receiver accepts.
  const limits = new Float32Array(mean.length).fill(method === null ? wideMax : magnitudeMax);
  for (const { offset, length } of span.untrained ?? []) limits.fill(wideMax, offset, offset + length);
  for (let index = 0; index < mean.length; index += 1) mean[index] = nearestMergeable(mean[index]!, limits[index]!);
  const bytes = compressPart(method, span, mean, seed);
  if (errorScale === null || !method?.errorFeedback) return { values: context.write(bytes), error: null };
  const error = addTimes(mean.slice(), decompressPart(method, span, bytes), -1).map((value) => value * errorScale);
  return { values: context.write(bytes), error: context.write(bytesOfFloats(error)) };
}

function cut({ compression, spans, me, vector, residual, isRobust, seed }: CutInput, context: TaskContext): CutResult {
  const length = lengthOf(spans);
  if (vector.bytes !== 4 * length) {
    throw new TaskRefused(`the vector has ${vector.bytes} bytes, but should have ${4 * length}`);
  }
  let values = floatsOf(vector, context);
  let owed: Float32Array | null = null;
  if (compression?.errorFeedback) {
    owed = residual === null ? new Float32Array(2 * length) : decompress(null, context.read(residual), 2 * length);
    values = addTimes(owed.subarray(0, length), values, 1);
    // Coordinates that another member reduces now get their error as a contribution, which a robust rule would take for
    // an outlier.
    for (const span of spans.toSpliced(me, 1)) {
      const error = within(secondHalf(owed), span);
      if (!isRobust) addTimes(within(values, span), error, 1);
      error.fill(0);
    }
  }
  const pieces = spans.map((span, part) =>
    span.length === 0 ? null : context.write(compressPart(compression, span, within(values, span), seed + part)),
  );
  return { pieces, owed: owed === null ? null : context.write(bytesOfFloats(owed)) };
}

function add({ compression, span, passed, own, isExact, ownWeight, seed }: AddInput, context: TaskContext): AddResult {
  const values = isExact ? within(floatsOf(own, context), span) : decompressPart(compression, span, context.read(own));
  const earlier = passed === null ? null : decodePart(compression, passed.values, span, context);
  if (passed === null || earlier === null || typeof earlier === 'string') {
    const unfit = typeof earlier === 'string' ? earlier : null;
    return { ...encodePart(compression, span, values.slice(), seed, isExact ? 1 : null, context), unfit };
  }
  const mean = meanOf([earlier, values], [passed.weight, ownWeight]);
  return {
    ...encodePart(compression, span, mean, seed, isExact ? (passed.weight + ownWeight) / ownWeight : null, context),
    unfit: null,
  };
}

function inspect({ compression, span, values }: InspectInput, context: TaskContext): string | null {
  const found = decodePart(compression, values, span, context);
  return typeof found === 'string' ? found : null;
}

/** For adversaries. */
function scale({ compression, span, values, factor }: ScaleInput, context: TaskContext): BlobRef {
  const scaled = decompressPart(compression, span, context.read(values)).map((value) => factor * value);
  return encodePart(compression, span, scaled, 0, null, context).values;
}

function reduce(
  { compression, span, rule, terms, ownWeight, owed, isShared, seed }: ReduceInput,
  context: TaskContext,
): ReduceResult {
  const found = terms.map(({ values }) => decodePart(compression, values, span, context));
  const unfit = found.flatMap((words, index) => (typeof words === 'string' ? [{ index, words }] : []));
  const vectors = found.filter((vector) => typeof vector !== 'string');
  const weights = terms.filter((_, index) => typeof found[index] !== 'string').map(({ weight }) => weight);
  const refusal = refusalOf(rule, vectors.length, 'Byzantine peer');
  if (refusal !== undefined) return { values: null, error: null, unfit, refusal };
  const stream = streamOf(seedKey(seed, 0));
  const mean =
    rule.name === 'mean'
      ? meanOf(vectors, weights)
      : aggregateBeside(span.untrained ?? [], vectors, (shown) =>
          aggregateUpdates(rule, shown, undefined, { stream }).slice(),
        );
  const errorScale = weights.reduce((sum, weight) => sum + weight, 0) / ownWeight;
  if (owed !== null) addTimes(mean, within(secondHalf(floatsOf(owed, context)), span), 1 / errorScale);
  return {
    ...encodePart(isShared ? compression : null, span, mean, seed, owed === null ? null : errorScale, context),
    unfit,
    refusal: null,
  };
}

/** Where the sketch of one side of a part lies among a member's sketches. */
const findBuckets = (spans: readonly Span[], part: number, side: number): Span => ({
  offset: sketchBuckets * (countSides(spans.slice(0, part)) + side),
  length: sketchBuckets,
});

function sketchesOf({ compression, spans, pieces, seed }: SketchInput, context: TaskContext): Float32Array {
  const sketches = new Float32Array(sketchBuckets * countSides(spans));
  for (const [part, piece] of pieces.entries()) {
    if (piece === null) continue;
    const sides = splitSides(spans[part]!, decompressPart(compression, spans[part]!, context.read(piece)));
    for (const [side, values] of sides.entries()) {
      sketches.set(sketchOf(values, seed, part), findBuckets(spans, part, side).offset);
    }
  }
  return sketches;
}

const sketch = (input: SketchInput, context: TaskContext): BlobRef =>
  context.write(bytesOfFloats(sketchesOf(input, context)));

/** How far rounding and compression may move each side of a result, as a share of its norm. */
function distortionsOf({ compression, vector, seed }: CheckInput, span: Span, context: TaskContext): number[] {
  const own = within(floatsOf(vector, context), span);
  const restored = splitSides(span, decompressPart(compression, span, compressPart(compression, span, own, seed)));
  return splitSides(span, own).map((values, side) => {
    const error = distanceOf(values, restored[side]!);
    return 1e-4 + (error === 0 ? 0 : (2 * error) / normOf(values));
  });
}

function check(input: CheckInput, context: TaskContext): CheckResult {
  const { compression, rule, spans, results, seed } = input;
  const byzantine = rule.name === 'mean' ? 0 : rule.byzantine;
  const offered = input.sketches
    .map((ref) => floatsOf(ref, context))
    .filter((sketches) => sketches.every(Number.isFinite));
  const all = [sketchesOf(input, context), ...offered];
  if (all.length <= 2 * byzantine) {
    return {
      failed: [],
      refusal: `the cross-check has the sketches of ${all.length}, but needs 2 · ${byzantine} + 1 members`,
    };
  }
  // Krum returns one of the contributions, which lies a whole spread from their centre.
  const tolerance = input.tolerance + (rule.name === 'krum' ? 1 : 0);
  const clipsFirst = 'preAggregate' in rule && rule.preAggregate?.some(({ name }) => name === 'static-clipping');
  const clipping = rule.name === 'centered-clipping' || rule.name === 'signguard' || clipsFirst ? 1 : 0;
  // Sketches are linear, so an honest mean lies at their centre, but for the members that gave only values or only a
  // sketch.
  const shareOfMean = (2 * Math.max(1, byzantine)) / all.length;
  const failed = results.flatMap((values, part) => {
    if (values === null) return [];
    const result = decodePart(compression, values, spans[part]!, context);
    if (typeof result === 'string') return [{ index: part, words: result }];
    const distortions = distortionsOf(input, spans[part]!, context);
    for (const [side, numbers] of splitSides(spans[part]!, result).entries()) {
      const buckets = findBuckets(spans, part, side);
      const { centre, spread } = cloudOf(
        all.map((sketches) => within(sketches, buckets)),
        byzantine,
      );
      const distance = distanceOf(centre, sketchOf(numbers, seed, part));
      const distortion = distortions[side]!;
      const allowed = input.ringMeans[part]
        ? input.tolerance * Math.min(1, shareOfMean + distortion) * spread + distortion * normOf(centre)
        : tolerance * spread + (distortion + clipping) * normOf(centre);
      if (distance <= allowed) continue;
      const words = `the result lies ${distance.toPrecision(3)} from the contributions, and ${allowed.toPrecision(3)} is allowed`;
      return [{ index: part, words }];
    }
    return [];
  });
  return { failed, refusal: null };
}

function join(input: JoinInput, context: TaskContext): JoinResult {
  const { compression, spans, parts, me, sharedError } = input;
  const own = floatsOf(input.vector, context);
  const mean = input.lostParts === 'local' ? own.slice() : new Float32Array(own.length);
  const residual = input.owed === null ? null : floatsOf(input.owed, context).slice();
  const unfit: Unfit[] = [];
  for (const [index, { piece, values, hopError, isPlain, isCounted }] of parts.entries()) {
    const span = spans[index]!;
    const result = values === null ? null : decodePart(isPlain ? null : compression, values, span, context);
    if (typeof result === 'string') unfit.push({ index, words: result });
    else if (result !== null) mean.set(result, span.offset);
    if (residual === null || piece === null) continue;
    // Where its values were not counted, the member drops them and keeps its earlier error.
    if (!isCounted || typeof result === 'string') addTimes(within(residual, span), within(own, span), -1);
    else if (hopError !== null) residual.set(floatsOf(hopError, context), span.offset);
    else addTimes(within(residual, span), decompressPart(compression, span, context.read(piece)), -1);
  }
  if (residual !== null && sharedError !== null) {
    secondHalf(residual).set(floatsOf(sharedError, context), spans[me]!.offset);
  }
  // An error that has grown that large could make every later vector unfit.
  const kept = residual?.every((error) => Math.abs(error) < magnitudeMax)
    ? context.write(bytesOfFloats(residual))
    : null;
  return { mean: context.write(bytesOfFloats(mean)), residual: kept, unfit };
}

/** Up to this many operations, a task costs less than handing it to another thread. */
const smallWorkMax = 200_000;

function task<Input extends Value>(
  name: string,
  work: (input: Input) => number,
  run: (input: Input, context: TaskContext) => Value,
): TaskDefinition {
  return {
    name: `all-reduce/${name}`,
    version: 1,
    work: (input) => work(input as Input),
    small: (input) => work(input as Input) <= smallWorkMax,
    run(input, context) {
      try {
        return run(input as Input, context);
      } catch (error) {
        throw error instanceof CompressionRefused ? new TaskRefused(error.message) : error;
      }
    },
  };
}

const reductionWork = ({ rule, terms, span: { length } }: ReduceInput): number =>
  3 * (terms.length + 1) * length + (rule.name === 'mean' ? 0 : aggregationWork(rule, terms.length, length));

export const allReduceTasks: readonly TaskDefinition[] = [
  task<CutInput>('cut', ({ spans }) => 4 * lengthOf(spans), cut),
  task<AddInput>('add', ({ span }) => 8 * span.length, add),
  task<InspectInput>('inspect', ({ span }) => span.length, inspect),
  task<ScaleInput>('scale', ({ span }) => 3 * span.length, scale),
  task<ReduceInput>('reduce', reductionWork, reduce),
  task<SketchInput>('sketch', ({ spans }) => 8 * lengthOf(spans), sketch),
  task<CheckInput>('check', ({ spans }) => 24 * lengthOf(spans), check),
  task<JoinInput>('join', ({ spans }) => 4 * lengthOf(spans), join),
];
