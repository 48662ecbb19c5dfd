/** Covers a model from its first layer to its last, by a depth-first search over the order of the servers. */
import type { Member, Planning, Spans } from './plans.ts';
import { includes, memoryOf, reachOf, type Span } from './spans.ts';

/** Enough for every order of seven servers. With more, the search may miss a cover that fits only just. */
const triesMax = 20_000;

type Cover = readonly { readonly index: number; readonly span: Span }[];

/** Covers the layers outside `given` with some of the members `free`, which it tries in that order. */
function cover({ costs, members }: Planning, free: readonly number[], given: Spans): Cover | null {
  /**
   * For the servers that are left, the furthest layer from which they have failed. They fail from any earlier one too.
   */
  const failed = new Map<string, number>();
  let tries = 0;
  const coverFrom = (start: number, left: readonly number[]): Cover | null => {
    let from = start;
    const isGiven = (): boolean => given.some((span) => includes(span, from));
    while (isGiven()) from += 1;
    if (from === costs.count) return [];
    const room = left.reduce(
      (sum, index) => sum + members[index]!.memoryBytes,
      given.reduce((sum, one) => sum + memoryOf(costs, one), 0),
    );
    if (room < memoryOf(costs, { from, to: costs.count }) || from <= (failed.get(left.join()) ?? -1)) return null;
    const sizes = new Set<number>();
    for (const index of left) {
      const { memoryBytes } = members[index]!;
      const to = reachOf(costs, from, memoryBytes);
      if (to === from || sizes.has(memoryBytes) || tries >= triesMax) continue;
      sizes.add(memoryBytes);
      tries += 1;
      const rest = coverFrom(
        to,
        left.filter((other) => other !== index),
      );
      if (rest !== null) return [{ index, span: { from, to } }, ...rest];
    }
    failed.set(left.join(), from);
    return null;
  };
  return coverFrom(0, free);
}

/**
 * Lays up to `replicas` covers with the admitted members, or returns null if it finds none. It keeps the order of their
 * `current` spans where it can, and takes faster servers first.
 */
export function tile(planning: Planning, current: Spans, admits: (member: Member) => boolean): Spans | null {
  const { costs, members, replicas } = planning;
  const spans = members.map((member, index) => (member.fixed === null && admits(member) ? null : current[index]!));
  const startOf = (index: number): number => current[index]?.from ?? costs.count;
  let free = [...members.keys()]
    .filter((index) => members[index]!.fixed === null && admits(members[index]!))
    .sort((a, b) => startOf(a) - startOf(b) || members[b]!.flopsPerSecond - members[a]!.flopsPerSecond);
  for (let replica = 0; replica < replicas; replica += 1) {
    const found = cover(planning, free, replica === 0 ? spans.filter((_, index) => admits(members[index]!)) : []);
    if (found === null) return replica === 0 ? null : spans;
    for (const { index, span } of found) spans[index] = span;
    free = free.filter((index) => spans[index] === null);
  }
  return spans;
}
