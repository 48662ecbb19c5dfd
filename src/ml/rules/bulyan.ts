/**
 * Bulyan: Krum selects n − 2f updates one after another; of these, each coordinate averages the n − 4f values nearest
 * to the median.
 *
 * E. M. El Mhamdi, R. Guerraoui, S. Rouault, "The Hidden Vulnerability of Distributed Learning in Byzantium", ICML
 * 2018.
 */
import { distanceRows, ranked } from './geometry.ts';
import { meanAroundMedian } from './meamed.ts';

/**
 * The indices that Krum selects, in the order of selection. Among m remaining updates a score counts m − f − 2
 * neighbours, or one.
 */
export function bulyanSelection(updates: readonly Float32Array[], byzantine: number): number[] {
  const rows = distanceRows(updates);
  let remaining = rows.map((row, place) => ({ place, row, nearest: ranked(row).filter((other) => other !== place) }));
  const selected: number[] = [];
  while (remaining.length > 2 * byzantine) {
    const neighbours = Math.max(1, remaining.length - byzantine - 2);
    const scores = remaining.map(({ row, nearest }) =>
      nearest.slice(0, neighbours).reduce((sum, other) => sum + row[other]!, 0),
    );
    const best = remaining[ranked(scores)[0]!]!.place;
    selected.push(best);
    remaining = remaining.filter(({ place }) => place !== best);
    for (const { nearest } of remaining) nearest.splice(nearest.indexOf(best), 1);
  }
  return selected;
}

/** Requires n ≥ 4 · byzantine + 3 updates. */
export function bulyan(updates: readonly Float32Array[], byzantine: number): Float32Array {
  return meanAroundMedian(
    bulyanSelection(updates, byzantine).map((place) => updates[place]!),
    updates.length - 4 * byzantine,
  );
}
