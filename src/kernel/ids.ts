/**
 * Names of nodes, and the one order in which they are ever iterated.
 *
 * A node is `role-NN`: its role, a dash, its index from 00 with at least two digits. Ids order by
 * role name and then by number, so worker-100 comes after worker-20. Nothing here depends on the
 * locale.
 */
import { assert } from './assert.ts';
import { intern } from './collections/name-table.ts';

export type NodeId = string;

const pattern = /^([a-z][a-z0-9]*(?:-[a-z][a-z0-9]*)*)-(\d{2,6})$/u;

export function makeNodeId(role: string, index: number): NodeId {
  const id = `${role}-${String(index).padStart(2, '0')}`;
  assert(pattern.test(id), () => `"${id}" is not a node id: role-NN expected`);
  return intern(id);
}

export interface NodeIdParts {
  readonly role: string;
  readonly index: number;
}

const strangerPattern = /^([a-z][a-z0-9]*(?:-[a-z][a-z0-9]*)*)-x[0-9a-v]{22}-(\d{6})$/u;

/** Whether the id follows from a key, as in an open network (live/node/open). Its index then means nothing. */
export const isStrangerId = (id: string): boolean => id.length > 31 && strangerPattern.test(id);

/** Splits a node id; undefined if the text is not one. */
export function parseNodeId(id: string): NodeIdParts | undefined {
  const match = (isStrangerId(id) ? strangerPattern : pattern).exec(id);
  return match === null ? undefined : { role: match[1]!, index: Number(match[2]) };
}

/** Whether two ids may have the same role: they are equal up to the last dash of `a`. */
function mayShareRole(a: string, b: string): boolean {
  const dash = a.lastIndexOf('-');
  for (let index = 0; index <= dash; index += 1) {
    if (index >= b.length || a.charCodeAt(index) !== b.charCodeAt(index)) return false;
  }
  return true;
}

/** Compares strings by UTF-16 code unit: the same everywhere. */
export function compareText(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/**
 * The total order of nodes: by role, then by number.
 *
 * @example
 * ```ts
 * import { compareNodeIds } from 'orrery';
 *
 * compareNodeIds('worker-99', 'worker-100') < 0; // => true
 * ```
 */
export function compareNodeIds(a: NodeId, b: NodeId): number {
  // Comparing the texts gives the right order for ids of equal length, and for ids of different roles. That is because
  // `-` sorts before the digits, and the digits sort before the letters with which each part of a role begins.
  if (a.length === b.length || !mayShareRole(a, b) || !pattern.test(a) || !pattern.test(b)) return compareText(a, b);
  const from = a.lastIndexOf('-') + 1;
  return Number(a.slice(from)) - Number(b.slice(from)) || compareText(a, b);
}

/**
 * A sorted copy in id order.
 *
 * @example
 * ```ts
 * import { inIdOrder } from 'orrery';
 *
 * inIdOrder(new Set(['worker-100', 'worker-99'])); // => ['worker-99', 'worker-100']
 * ```
 */
export function inIdOrder(ids: Iterable<NodeId>): NodeId[] {
  return [...ids].sort(compareNodeIds);
}

/** A node with the key by which others know it. */
export interface KeyedNode {
  readonly id: NodeId;
  /** Its Ed25519 public key, 32 bytes. */
  readonly publicKey: Uint8Array;
}
