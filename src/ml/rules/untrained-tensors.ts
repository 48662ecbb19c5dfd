/** How a robust rule treats the tensors that follow no gradient. */
import { clearRanges, type Range } from '../models/tensor-kinds.ts';
import type { RobustRule } from './aggregation-rule.ts';
import { coordinateMedian } from './coordinate-median.ts';

type Aggregate = (vectors: readonly Float32Array[]) => Float32Array;

/** The rules that take each coordinate by itself, and a user's rule, which decides for itself. */
const rulesWithoutNorms = new Set(['average', 'median', 'trimmed-mean', 'meamed', 'file']);

/**
 * Whether a rule compares or scales updates by their norms. It must not see running statistics: they can be far larger
 * than the rest, and point the same way for a worker that learns from wrong labels.
 */
export function usesNorms({ name, preAggregate = [] }: RobustRule): boolean {
  return !rulesWithoutNorms.has(name) || preAggregate.some((step) => step.name !== 'bucketing');
}

/** A vector with these ranges cleared. It is a copy, unless there are no ranges. */
export const withoutRanges = (vector: Float32Array, hidden: readonly Range[]): Float32Array =>
  hidden.length === 0 ? vector : clearRanges(vector.slice(), hidden);

const within = (vectors: readonly Float32Array[], { offset, length }: Range): Float32Array[] =>
  vectors.map((vector) => vector.subarray(offset, offset + length));

/** The rule sees zeros in the `hidden` ranges, which get the median instead. */
export function aggregateBeside(
  hidden: readonly Range[],
  vectors: readonly Float32Array[],
  aggregate: Aggregate,
): Float32Array {
  const result = aggregate(vectors.map((vector) => withoutRanges(vector, hidden)));
  for (const range of hidden) result.set(coordinateMedian(within(vectors, range)), range.offset);
  return result;
}

/** The ranges that at most `byzantine` updates change, so that they may be frozen for every honest worker. */
export function unmovedRanges(ranges: readonly Range[], vectors: readonly Float32Array[], byzantine: number): Range[] {
  const isMoved = (values: Float32Array): boolean => values.some((value) => value !== 0);
  const most = Math.min(byzantine, Math.floor((vectors.length - 1) / 2));
  return ranges.filter((range) => within(vectors, range).filter(isMoved).length <= most);
}
