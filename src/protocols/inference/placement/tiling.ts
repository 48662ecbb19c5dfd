/** Covers a model from its first layer to its last, by a depth-first search over the order of the servers. */
import type { Member, Planning, Spans } from './plans.ts';
import { includes, memoryOf, reachOf, type Span } from './spans.ts';

/**
 * Enough tries for every order of seven servers. With more servers, the search may miss a cover that only just fits.
 */
const triesMax = 20_000;

type Cover = readonly { readonly index: number; readonly span: Span }[];

/** Covers the layers outside `givenSpans` with some of the `freeMembers`, which it tries in their order. */
function cover({ costs, members }: Planning, freeMembers: readonly number[], givenSpans: Spans): Cover | null {
  /**
   * For each set of remaining servers, the furthest layer from which they have failed to cover the model. They would
   * fail from any earlier layer too.
   */
  const furthestFailures = new Map<string, number>();
  let tries = 0;
  const coverFrom = (start: number, remainingMembers: readonly number[]): Cover | null => {
    let from = start;
    const isGiven = (): boolean => givenSpans.some((span) => includes(span, from));
    while (isGiven()) from += 1;
    if (from === costs.count) return [];
    const availableBytes = remainingMembers.reduce(
      (sum, index) => sum + members[index]!.memoryBytes,
      givenSpans.reduce((sum, givenSpan) => sum + memoryOf(costs, givenSpan), 0),
    );
    if (
      availableBytes < memoryOf(costs, { from, to: costs.count }) ||
      from <= (furthestFailures.get(remainingMembers.join()) ?? -1)
    ) {
      return null;
    }
    const triedSizes = new Set<number>();
    for (const index of remainingMembers) {
      const { memoryBytes } = members[index]!;
      const to = reachOf(costs, from, memoryBytes);
      if (to === from || triedSizes.has(memoryBytes) || tries >= triesMax) continue;
      triedSizes.add(memoryBytes);
      tries += 1;
      const remainingCover = coverFrom(
        to,
        remainingMembers.filter((other) => other !== index),
      );
      if (remainingCover !== null) return [{ index, span: { from, to } }, ...remainingCover];
    }
    furthestFailures.set(remainingMembers.join(), from);
    return null;
  };
  return coverFrom(0, freeMembers);
}

/**
 * Makes up to `replicas` covers with the admitted members, or returns null if it finds no cover. It keeps the order of
 * their `current` spans where it can, and takes faster servers first.
 */
export function tile(planning: Planning, current: Spans, admits: (member: Member) => boolean): Spans | null {
  const { costs, members, replicas } = planning;
  const spans = members.map((member, index) => (member.fixed === null && admits(member) ? null : current[index]!));
  const startOf = (index: number): number => current[index]?.from ?? costs.count;
  let freeMembers = [...members.keys()]
    .filter((index) => members[index]!.fixed === null && admits(members[index]!))
    .sort((a, b) => startOf(a) - startOf(b) || members[b]!.flopsPerSecond - members[a]!.flopsPerSecond);
  for (let replica = 0; replica < replicas; replica += 1) {
    const foundCover = cover(
      planning,
      freeMembers,
      replica === 0 ? spans.filter((_, index) => admits(members[index]!)) : [],
    );
    if (foundCover === null) return replica === 0 ? null : spans;
    for (const { index, span } of foundCover) spans[index] = span;
    freeMembers = freeMembers.filter((index) => spans[index] === null);
  }
  return spans;
}
