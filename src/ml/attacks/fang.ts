/**
 * Fang's attacks with full knowledge: they push each coordinate against the sign of the honest mean.
 *
 * M. Fang, X. Cao, J. Jia, N. Z. Gong, "Local Model Poisoning Attacks to Byzantine-Robust Federated Learning", USENIX
 * Security 2020, applied to updates and not to whole models.
 */
import { distanceRows, normOf, sumOf } from '../rules/geometry.ts';
import { drawBetween, type Stream } from '../streams.ts';
import { squaredDistancesFrom } from '../vector-arithmetic.ts';
import { meanOf } from './honest-moments.ts';

/** b of the paper. */
const reach = 2;
const lambdaMin: number = 1e-5;

/**
 * Against the trimmed mean and the median: each coordinate is drawn beyond the honest extreme, within a factor of b.
 */
export function fangAgainstTrimming(honest: readonly Float32Array[], stream: Stream): Float32Array {
  return new Float32Array(
    meanOf(honest).map((mean, index) => {
      const side = mean > 0 ? -1 : 1;
      let extreme = -Infinity;
      for (const update of honest) extreme = Math.max(extreme, side * update[index]!);
      return side * drawBetween(stream, extreme, extreme > 0 ? extreme * reach : extreme / reach);
    }),
  );
}

/**
 * Against Krum: attackers send −λ · sign(μ). λ is halved from the paper's upper bound until Krum selects it or it is
 * under `lambdaMin`.
 */
export function fangAgainstKrum(honest: readonly Float32Array[], byzantine: number): Float32Array {
  const signs = meanOf(honest).map(Math.sign);
  const rows = distanceRows(honest);
  /** The n − f − 2 smallest distances of a row (at least one), skipping the update's distance from itself. */
  const nearest = (row: Iterable<number>): Float64Array =>
    Float64Array.from(row)
      .sort()
      .subarray(1, Math.max(2, honest.length - 1));
  const scoreOf = (row: Float64Array, fromByzantine: number): number =>
    sumOf(nearest([...row, ...new Float64Array(byzantine).fill(fromByzantine)]));
  const tightest = Math.min(...rows.map((row) => sumOf(nearest(row).map(Math.sqrt))));
  const bound =
    (tightest / Math.max(1, honest.length - byzantine - 1) + Math.max(...honest.map(normOf))) / Math.sqrt(signs.length);
  for (let lambda = bound; ; lambda /= 2) {
    const forged = signs.map((sign) => -Math.fround(lambda) * sign);
    const distances = squaredDistancesFrom(forged, honest);
    const score = scoreOf(distances, 0);
    const isSelected = rows.every((row, place) => score < scoreOf(row, distances[place]!));
    if (isSelected || lambda < lambdaMin) return new Float32Array(forged);
  }
}
