/**
 * Two rules of hivemind's matchmaking, as planted bugs. Peers are ordered by the times that they announce, and a peer
 * that awaits an answer handles no request (`Bounds.locks`).
 */
import { makeNodeId, type NodeId } from '../../../../kernel/ids.ts';
import { namesOf, type World } from './world.ts';

export const plantedRules = ['stale-times', 'equal-times'] as const;

/** Every way to take one item of each list. */
const choicesOf = <Item>(lists: readonly (readonly Item[])[]): Item[][] =>
  lists.reduce<Item[][]>((begun, list) => begun.flatMap((choice) => list.map((item) => [...choice, item])), [[]]);

/** The possible beginnings. Each gives every peer the order in which it sees the peers. */
export function ordersOf(rules: string, count: number): NodeId[][][] {
  const names = Array.from({ length: count }, (_, index) => makeNodeId('peer', index));
  const ledBy = (first: NodeId): NodeId[] => [first, ...names.filter((name) => name !== first)];
  if (rules === 'orrery') return [names.map(() => names)];
  // A peer follows only a strictly earlier time, so with equal times each takes itself for the first.
  if (rules === 'equal-times') return [names.map(ledBy)];
  // All have renewed their times, and each still reads the former time of one other peer, which is the earliest that it
  // sees.
  return choicesOf(names.map((self) => names.filter((name) => name !== self).map(ledBy)));
}

/** Peers of which each has asked the next, with the first one again at the end. */
export function waitCycleOf(world: World, shortest: number): NodeId[] | undefined {
  const names = namesOf(world);
  const askedBy = (name: NodeId): NodeId | undefined => world.peers[names.indexOf(name)]!.state.search?.asked;
  for (const first of names) {
    const path = [first];
    let next = askedBy(first);
    for (; next !== undefined && !path.includes(next); next = askedBy(next)) path.push(next);
    if (next === first && path.length >= shortest) return [...path, first];
  }
  return undefined;
}
