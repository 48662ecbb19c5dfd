/**
 * What a worker puts into a secure sum, and what the total of such contributions means. Both are integers in a
 * Float64Array: the coordinates of the update, and one more number.
 *
 * Without noise they are the integers of ml/merging, followed by the samples, so the model is that of the plain mean.
 *
 * DP-FedAvg (H. B. McMahan et al., "Learning Differentially Private Recurrent Language Models", ICLR 2018) counts in
 * fractions of the clipping norm. So a contribution has the same sensitivity and noise for every norm, and a server
 * gains nothing by lying about it. Each worker adds a part of the noise (P. Kairouz et al., "The Distributed Discrete
 * Gaussian Mechanism for Federated Learning with Secure Aggregation", ICML 2021).
 */
import { assert } from '../../kernel/assert.ts';
import {
  coordinateMax,
  isReachable,
  mergedSamplesMax,
  scale,
  UpdateRefused,
  type PartialSum,
} from '../merging/merge.ts';
import { sumLengthOf, sumWhole, type SumLayout } from '../merging/wide-sums.ts';

/** The length of the contribution for an update with `dimensions` coordinates. */
const contributionLength = (dimensions: number): number => dimensions + 1;

/** The length of a contribution under a mechanism of privacy, or none. A clipped update is small, and needs no digits. */
export const contributionLengthOf = (layout: SumLayout, mechanism: string | undefined): number =>
  contributionLength(mechanism === 'dp-fedavg' ? layout.length : sumLengthOf(layout));

/** Throws `UpdateRefused`. Its message may be told to others, so it names no coordinate. */
function requireFinite(delta: Float32Array): void {
  if (!delta.every(Number.isFinite)) throw new UpdateRefused('the update has numbers that are not finite');
}

/** An update weighted by its samples. Throws `UpdateRefused`. */
export function encodeWeighted(delta: Float32Array, samples: number, layout: SumLayout): Float64Array {
  const { sums } = sumWhole([{ worker: 'this worker', samples, delta }], layout);
  const contribution = new Float64Array(contributionLength(sums.length));
  contribution.set(sums);
  contribution[sums.length] = samples;
  return contribution;
}

const partialSumOf = (total: Float64Array, samplesUnit: number | undefined): PartialSum => ({
  sums: total.subarray(0, -1),
  samples: total.at(-1) ?? 0,
  ...(samplesUnit !== undefined && { samplesUnit }),
});

/** Whether honest workers can have made this total. */
export function isWeightedTotal(total: Float64Array, samplesUnit?: number): boolean {
  const sum = partialSumOf(total, samplesUnit);
  return sum.samples >= 1 && sum.samples < mergedSamplesMax * (samplesUnit ?? 1) && isReachable(sum);
}

/**
 * Decodes an unmasked total into a sum of weighted updates. Throws `UpdateRefused` if no such sum can give that total.
 */
export function decodeWeighted(total: Float64Array, samplesUnit?: number): PartialSum {
  if (isWeightedTotal(total, samplesUnit)) return partialSumOf(total, samplesUnit);
  const samplesMax = mergedSamplesMax * (samplesUnit ?? 1) - 1;
  throw new UpdateRefused(
    `the unmasked total is no sum of updates within ±${coordinateMax} over 1 to ${samplesMax} samples`,
  );
}

/** No clipped contribution has a larger Euclidean norm. Its square is exact in binary64. */
export const sensitivity = 16_777_216; // 2^24

export type Clipping = {
  /** The clipping norm of the round. */
  readonly clip: number;
  /**
   * With adaptive clipping: the part of the sensitivity that says whether the update was clipped, from `countShareOf`.
   */
  readonly countShare?: number | undefined;
};

/**
 * The integers that stand for the clipping norm, and for half a worker in the count. Their squares add up to
 * sensitivity² at most.
 */
function unitsOf({ clip, countShare }: Clipping): { radius: number; vote: number } {
  assert(
    clip > 0 && Number.isFinite(clip) && (countShare ?? 0) < 1,
    'a clipping norm is positive, and the count leaves room for it',
  );
  const vote = countShare === undefined ? 0 : Math.max(1, Math.floor(countShare * sensitivity));
  return { vote, radius: Math.floor(Math.sqrt(sensitivity * sensitivity - vote * vote)) };
}

function squaredNorm(vector: Float32Array | Float64Array): number {
  let sum = 0;
  for (let index = 0; index < vector.length; index += 1) sum += vector[index]! * vector[index]!;
  return sum;
}

/** An unweighted update, clipped and rounded towards zero, before its noise. Throws `UpdateRefused`. */
export function encodeClipped(delta: Float32Array, clipping: Clipping): Float64Array {
  requireFinite(delta);
  const { radius, vote } = unitsOf(clipping);
  const norm = Math.sqrt(squaredNorm(delta));
  // One unit less than the radius outweighs the rounding errors of the norm.
  const factor = Math.min(radius / clipping.clip, (radius - 1) / norm);
  const contribution = new Float64Array(contributionLength(delta.length));
  for (let index = 0; index < delta.length; index += 1) contribution[index] = Math.trunc(delta[index]! * factor);
  contribution[delta.length] = norm <= clipping.clip ? vote : -vote;
  assert(squaredNorm(contribution) <= sensitivity * sensitivity, 'a clipped contribution is within the sensitivity');
  return contribution;
}

/** The whole deviation of one worker's noise, such that `honest` workers together reach the noise multiplier. */
export function noiseDeviation(noiseMultiplier: number, honest: number): number {
  assert(honest >= 1, 'a sum has at least one honest worker');
  return Math.ceil((noiseMultiplier * sensitivity) / Math.sqrt(honest));
}

export interface NoisyMean {
  /** The mean update, as the sum of one update of one sample. */
  readonly sum: PartialSum;
  /** The estimated share of updates within the clipping norm; null without adaptive clipping. */
  readonly unclipped: number | null;
}

/**
 * Divides by the `expected` number of updates. The actual number would make the sensitivity depend on who took part.
 */
export function decodeClipped(total: Float64Array, clipping: Clipping, expected: number): NoisyMean {
  const { radius, vote } = unitsOf(clipping);
  const unit = clipping.clip / (radius * expected);
  const sums = total.subarray(0, -1).map((integer) => Math.floor(Math.fround(integer * unit) * scale + 0.5));
  return { sum: { sums, samples: 1 }, unclipped: vote === 0 ? null : 0.5 + total.at(-1)! / (2 * vote * expected) };
}
