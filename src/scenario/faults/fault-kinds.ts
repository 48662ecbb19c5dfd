/** Which kinds of faults a run had, and which of them hit something. Pure. */
import type { Fault, FaultEffect } from '../../faults/faults.ts';
import { faultKindOf } from '../../faults/registry.ts';
import { compareText } from '../../kernel/ids.ts';

/** Faults of one kind in one run. */
export interface KindCount {
  readonly there: number;
  /** How many of them hit something. */
  readonly hit: number;
}

/** The kind of a fault, in the words of `chaos.kinds` where it has several there. */
export function faultKind(effect: FaultEffect): string {
  return faultKindOf(effect).drawn?.find(({ matches }) => matches?.(effect) === true)?.name ?? effect.kind;
}

/** Counts by kind, in order of the kinds' names. */
export function faultKindCounts(
  faults: readonly Fault[],
  hits: Readonly<Record<string, number>>,
): Record<string, KindCount> {
  const counts: Record<string, KindCount> = {};
  for (const kind of [...new Set(faults.map(({ effect }) => faultKind(effect)))].sort(compareText)) {
    const faultsOfKind = faults.filter(({ effect }) => faultKind(effect) === kind);
    counts[kind] = { there: faultsOfKind.length, hit: faultsOfKind.filter(({ id }) => (hits[id] ?? 0) > 0).length };
  }
  return counts;
}
