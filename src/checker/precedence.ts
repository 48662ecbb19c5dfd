/**
 * Operations on partial orders over the indices of a history, such as "returned before the other began".
 *
 * An order is given as lists of direct predecessors, `after[i]`, which may omit what follows by transitivity. This file
 * sorts an order topologically, restricts it to some members while keeping its transitive relations, and joins orders.
 */
import { assert } from '../kernel/assert.ts';

type Predecessors = readonly (readonly number[])[];

/** Each index's position in a topological order. A cycle fails an assertion. */
export function topologicalPositions(after: Predecessors): Int32Array {
  const positions = new Int32Array(after.length).fill(-1);
  for (const [position, index] of sortTopologically(after).entries()) positions[index] = position;
  return positions;
}

/** Kahn's algorithm (1962) with a FIFO queue. */
function sortTopologically(after: Predecessors): readonly number[] {
  const followers: number[][] = after.map(() => []);
  const unplacedPredecessors = new Int32Array(after.length);
  for (const [index, predecessors] of after.entries()) {
    for (const predecessor of predecessors) followers[predecessor]!.push(index);
    unplacedPredecessors[index] = predecessors.length;
  }
  const order = [...unplacedPredecessors.keys()].filter((index) => unplacedPredecessors[index] === 0);
  // The list grows during the loop, because placing a predecessor may make its followers ready.
  for (let rank = 0; rank < order.length; rank += 1) {
    for (const follower of followers[order[rank]!]!) {
      unplacedPredecessors[follower] = unplacedPredecessors[follower]! - 1;
      if (unplacedPredecessors[follower] === 0) order.push(follower);
    }
  }
  assert(order.length === after.length, 'an order of operations has no cycle');
  return order;
}

/**
 * Restricts an order to `members`, and gives their direct predecessors by rank in `members`. If one member precedes
 * another through non-members, it still precedes it. Relations that follow by transitivity among members are left out.
 * It needs n · m / 8 bytes for n operations and m members.
 */
export function orderWithin(after: Predecessors, members: readonly number[], positions: Int32Array): Predecessors {
  const byPosition = [...positions.keys()].sort((a, b) => positions[a]! - positions[b]!);
  const rankOf = new Map(members.map((index, rank) => [index, rank]));
  // The bits of a row represent the members in topological order, so that the nearest predecessors are at its end.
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
  return members.map((index) =>
    directPredecessors(before[index]!, bits, before).map((predecessor) => rankOf.get(predecessor)!),
  );
}

/** The members of a row of predecessors that precede no other member of that row. */
function directPredecessors(row: Uint32Array, bits: readonly number[], before: readonly Uint32Array[]): number[] {
  const covered = new Uint32Array(row.length);
  const direct: number[] = [];
  for (let bit = bits.length - 1; bit >= 0; bit -= 1) {
    if (!hasBit(row, bit) || hasBit(covered, bit)) continue;
    direct.push(bits[bit]!);
    unite(covered, before[bits[bit]!]!);
  }
  return direct;
}

/** A total order that respects `after` and each of `orders`. Indices that are in none of `orders` are left out. */
export function joinedOrder(after: Predecessors, orders: Predecessors): readonly number[] {
  const included = new Set(orders.flat());
  const joined = after.map((predecessors) => [...predecessors]);
  for (const order of orders) {
    for (const [rank, index] of order.entries()) if (rank > 0) joined[index]!.push(order[rank - 1]!);
  }
  return sortTopologically(joined).filter((index) => included.has(index));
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
