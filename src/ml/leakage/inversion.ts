/**
 * Gradient inversion of a dense first layer. A row changes a unit's weights by itself times the change of that unit's
 * bias. So their quotient is the row, where only one row moved the unit, and otherwise a mixture of rows (L. T. Phong
 * et al., "Privacy-Preserving Deep Learning: Revisited and Enhanced", ATIS 2017; J. Geiping et al., "Inverting
 * Gradients", NeurIPS 2020). This holds for any number of steps of SGD, with momentum or clipping.
 */
import type { Network } from '../models/network.ts';
import { dot, normalise, unitsOf } from './first-layer.ts';

/** One reconstruction for each unit whose bias moved. */
export function reconstruct({ dense }: Network, update: Float64Array): Float64Array[] {
  return unitsOf(dense[0]!, update).flatMap(({ weights, bias }) =>
    bias === 0 ? [] : [weights.map((weight) => weight / bias)],
  );
}

function standardise(vector: Float64Array): Float64Array {
  const mean = vector.reduce((sum, value) => sum + value, 0) / vector.length;
  return normalise(vector.map((value) => value - mean));
}

/**
 * For each row, its largest absolute correlation with a guess. Brightness, contrast and sign do not count, since they
 * hide no image.
 */
export function bestMatches(guesses: readonly Float64Array[], rows: readonly Float64Array[]): number[] {
  const shapes = guesses.map(standardise);
  return rows.map(standardise).map((row) =>
    Math.min(
      1,
      shapes.reduce((best, shape) => Math.max(best, Math.abs(dot(shape, row))), 0),
    ),
  );
}

/** A row with such a match counts as recovered. */
export const recoveredFrom = 0.95;
