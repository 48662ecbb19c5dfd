/**
 * Operations on partial orders over the indices of a history, such as "returned before the other began".
 *
 * An order is given as lists of direct predecessors, `after[i]`, which may omit what follows by transitivity. This file
 * sorts an order topologically, restricts it to some members while keeping its transitive relations, and joins orders.
 */
import { assert } from '../kernel/assert.ts';

type Predecessors = readonly (readonly number[])[];

/** Each index's rank in one order that keeps all predecessors before; a cycle fails an assertion. */
export function topologicalPositions(after: Predecessors): Int32Array {
  const positions = new Int32Array(after.length).fill(-1);
  for (const [position, index] of sorted(after).entries()) positions[index] = position;
  return positions;
}

/** Kahn's algorithm (1962) with a FIFO queue. */
function sorted(after: Predecessors): readonly number[] {
  const followers: number[][] = after.map(() => []);
  const missing = new Int32Array(after.length);
  for (const [index, predecessors] of after.entries()) {
    for (const predecessor of predecessors) followers[predecessor]!.push(index);
    missing[index] = predecessors.length;
  }
  const order = [...missing.keys()].filter((index) => missing[index] === 0);
  // The list grows while it is walked: a predecessor that is placed may make others ready.
  for (let rank = 0; rank < order.length; rank += 1) {
    for (const follower of followers[order[rank]!]!) {
      missing[follower] = missing[follower]! - 1;
      if (missing[follower] === 0) order.push(follower);
    }
  }
  assert(order.length === after.length, 'an order of operations has no cycle');
  return order;
}

/**
 * The order among `members` alone, as predecessors by their rank in `members`. An operation that is
 * before another through some that are not members stays before it; what follows from other members of
 * the list is left out. Costs n · m / 8 bytes for n operations and m members.
 */
export function orderWithin(after: Predecessors, members: readonly number[], positions: Int32Array): Predecessors {
  const byPosition = [...positions.keys()].sort((a, b) => positions[a]! - positions[b]!);
  const rankOf = new Map(members.map((index, rank) => [index, rank]));
  // Bits stand for members in topological order, so that a row read from its end meets the nearest first.
  const bits = byPosition.filter((index) => rankOf.has(index));
  const bitOf = new Map(bits.map((index, bit) => [index, bit]));
  const words = Math.ceil(bits.length / 32);
  const before = after.map(() => new Uint32Array(words));
  for (const index of byPosition) {
    for (const predecessor of after[index]!) {
      unite(before[index]!, before[predecessor]!);
      const bit = bitOf.get(predecessor);
      if (bit !== undefined) setBit(before[index]!, bit);
    }
  }
  return members.map((index) => nearest(before[index]!, bits, before).map((predecessor) => rankOf.get(predecessor)!));
}

/** The members of a row that are not before another member of it. */
function nearest(row: Uint32Array, bits: readonly number[], before: readonly Uint32Array[]): number[] {
  const covered = new Uint32Array(row.length);
  const kept: number[] = [];
  for (let bit = bits.length - 1; bit >= 0; bit -= 1) {
    if (!hasBit(row, bit) || hasBit(covered, bit)) continue;
    kept.push(bits[bit]!);
    unite(covered, before[bits[bit]!]!);
  }
  return kept;
}

/** One order that keeps `after` and each of `orders`; indices in none of the orders are left out. */
export function joinedOrder(after: Predecessors, orders: Predecessors): readonly number[] {
  const included = new Set(orders.flat());
  const joined = after.map((predecessors) => [...predecessors]);
  for (const order of orders) {
    for (const [rank, index] of order.entries()) if (rank > 0) joined[index]!.push(order[rank - 1]!);
  }
  return sorted(joined).filter((index) => included.has(index));
}

function unite(into: Uint32Array, other: Uint32Array): void {
  for (const [word, value] of other.entries()) into[word] = into[word]! | value;
}

function setBit(row: Uint32Array, bit: number): void {
  row[bit >>> 5] = row[bit >>> 5]! | (1 << (bit & 31));
}

function hasBit(row: Uint32Array, bit: number): boolean {
  return ((row[bit >>> 5]! >>> (bit & 31)) & 1) === 1;
}
