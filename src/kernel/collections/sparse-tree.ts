/**
 * A persistent array of plain values: a trie over the digits of a position, in base 32.
 *
 * A change copies one path and shares the rest. Null marks an empty position or an empty subtree.
 */
import type { Value } from '../codec.ts';

/** A root of height 0 holds the items themselves. */
export type SparseTree = { readonly height: number; readonly root: readonly Value[] };

const digitBits = 5;
const width = 1 << digitBits;
/** Positions have 30 bits. */
export const heightMax = 5;

export const isList = (value: Value | undefined): value is readonly Value[] => Array.isArray(value);

/** The number of positions below each child of a node. */
export const spanAt = (height: number): number => 1 << (digitBits * height);
const digitAt = (position: number, height: number): number => (position >>> (digitBits * height)) & (width - 1);

/** Builds a tree that has `items` as its leaves, by grouping them level by level. */
export function makeSparseTree(items: readonly Value[]): SparseTree {
  let root = items;
  let height = 0;
  for (; root.length > width; height += 1) {
    const parents: Value[] = [];
    for (let from = 0; from < root.length; from += width) parents.push(root.slice(from, from + width));
    root = parents;
  }
  return { height, root };
}

/** The item at a position that lies within the tree. */
export function itemAt({ height, root }: SparseTree, position: number): Value {
  let node: Value | undefined = root;
  for (let level = height; level >= 0; level -= 1) node = isList(node) ? node[digitAt(position, level)] : null;
  return node ?? null;
}

/** The first position from `from` on that is not empty, or −1. */
export function nextPosition({ height, root }: SparseTree, from: number): number {
  const span = spanAt(height);
  for (let digit = Math.floor(from / span); digit < root.length; digit += 1) {
    const child = root[digit];
    if (height === 0 && child !== null) return digit;
    if (!isList(child)) continue;
    const found = nextPosition({ height: height - 1, root: child }, Math.max(0, from - digit * span));
    if (found >= 0) return digit * span + found;
  }
  return -1;
}

/** What the leaves hold from a position on, nulls included. */
export function itemsFrom({ height, root }: SparseTree, from: number, items: Value[] = []): Value[] {
  const span = spanAt(height);
  for (let digit = Math.floor(from / span); digit < root.length; digit += 1) {
    const child = root[digit] ?? null;
    if (height === 0) items.push(child);
    else if (isList(child)) itemsFrom({ height: height - 1, root: child }, Math.max(0, from - digit * span), items);
  }
  return items;
}

/** A tree with only the positions in [from, to). */
export function trimTree({ height, root }: SparseTree, from: number, to: number): SparseTree {
  const span = spanAt(height);
  const kept = root.slice(0, Math.ceil(to / span)).map((child, digit) => {
    const first = digit * span;
    if (first + span <= from) return null;
    const isWhole = first >= from && first + span <= to;
    if (isWhole || !isList(child)) return child;
    return trimTree({ height: height - 1, root: child }, from - first, to - first).root;
  });
  return { height, root: kept };
}

/** Makes a new tree by a series of changes. Changes at neighbouring positions copy their path once. */
export class TreeEditor implements SparseTree {
  height: number;
  root: readonly Value[];
  /** By height, the node that was copied last. No other tree has it, so it may change in place. */
  readonly #path: Value[][] = [];

  constructor({ height, root }: SparseTree) {
    this.height = height;
    this.root = root;
  }

  set(position: number, item: Value): void {
    for (; position >= spanAt(this.height) * width; this.height += 1) this.root = [this.root];
    this.root = this.#with(this.root, this.height, position, item);
  }

  /** Empties a position, and drops the nodes that become empty, so that `nextPosition` need not search them. */
  remove(position: number): void {
    this.set(position, null);
    for (let level = 0; level < this.height; level += 1) {
      if (this.#path[level]!.some((child) => child !== null)) return;
      this.#path[level + 1]![digitAt(position, level + 1)] = null;
    }
  }

  #with(node: Value | undefined, height: number, position: number, item: Value): Value[] {
    let copy = this.#path[height];
    if (copy === undefined || copy !== node) {
      copy = isList(node) ? node.slice() : [];
      this.#path[height] = copy;
    }
    const digit = digitAt(position, height);
    while (copy.length < digit) copy.push(null);
    copy[digit] = height === 0 ? item : this.#with(copy[digit], height - 1, position, item);
    return copy;
  }
}
