/**
 * Minimum diameter averaging (MDA): the mean of the n − f updates whose largest distance from each other is least.
 *
 * E. M. El Mhamdi, R. Guerraoui, S. Rouault, "The Hidden Vulnerability of Distributed Learning in Byzantium", ICML
 * 2018, where it is called Brute. A diameter shrinks only if one end of the farthest pair is dropped, so the exact
 * answer is among 2^f subsets, not C(n, f).
 */
import { distanceRows } from './geometry.ts';

/**
 * The indices of that subset, for n > 2 · byzantine updates. Among subsets found with equal diameter, the lower indices
 * win.
 */
export function leastDiameterSubset(updates: readonly Float32Array[], byzantine: number): number[] {
  const pairs = distanceRows(updates)
    .flatMap((row, one) => Array.from(row.subarray(0, one), (squared, other) => ({ one, other, squared })))
    .sort((a, b) => b.squared - a.squared);
  const dropped = new Uint8Array(updates.length);
  let best = { squared: Infinity, dropped: dropped.slice() };
  const keepsLowerPlaces = (): boolean =>
    dropped[dropped.findIndex((flag, place) => flag !== best.dropped[place])] === 0;

  function search(from: number, left: number): void {
    let rank = from;
    while (dropped[pairs[rank]!.one] === 1 || dropped[pairs[rank]!.other] === 1) rank += 1;
    const { one, other, squared } = pairs[rank]!;
    if (left === 0) {
      if (squared < best.squared || (squared === best.squared && keepsLowerPlaces())) {
        best = { squared, dropped: dropped.slice() };
      }
      return;
    }
    for (const end of [one, other]) {
      dropped[end] = 1;
      search(rank + 1, left - 1);
      dropped[end] = 0;
    }
  }

  if (byzantine > 0) search(0, byzantine);
  return [...updates.keys()].filter((place) => best.dropped[place] === 0);
}
