/**
 * The layout of a crash vector (returning.ts says what it is for).
 *
 * It begins with the incarnation of each founder, in id order. Each other node that has lost state adds two numbers:
 * the number in its id, and its incarnation. So nodes read a vector alike, whichever configurations they use.
 */
import { present } from '../../kernel/assert.ts';
import { makeNodeId, parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { foundersOf } from './configurations.ts';
import type { CrashVector, RaftState } from './member.ts';

const partsOf = (node: NodeId) => present(parseNodeId(node), 'the parts of a node id');

/** Where a vector has a node's incarnation; −1 if it has none. */
function placeIn(state: RaftState, vector: CrashVector, node: NodeId): number {
  const founders = foundersOf(state);
  const founder = founders.indexOf(node);
  if (founder >= 0) return founder;
  for (let place = founders.length; place < vector.length; place += 2) {
    if (vector[place] === partsOf(node).index) return place + 1;
  }
  return -1;
}

/** The vector with the incarnation of one member set. */
export function withLife(state: RaftState, node: NodeId, life: number): CrashVector {
  const { crashVector } = state;
  const place = placeIn(state, crashVector, node);
  return place < 0 ? [...crashVector, partsOf(node).index, life] : crashVector.with(place, life);
}

/** The incarnation in which `node` last lost state, according to `vector`. */
export function lifeIn(state: RaftState, vector: CrashVector, node: NodeId): number {
  return vector[placeIn(state, vector, node)] ?? 0;
}

function laterNumbersIn(state: RaftState, vector: CrashVector): readonly number[] {
  return vector.slice(foundersOf(state).length).filter((_, place) => place % 2 === 0);
}

/** The nodes whose incarnations a well-formed vector has. */
export function nodesIn(state: RaftState, vector: CrashVector): readonly NodeId[] {
  const founders = foundersOf(state);
  if (vector.length === founders.length) return founders;
  const { role } = partsOf(state.self);
  return [...founders, ...laterNumbersIn(state, vector).map((number) => makeNodeId(role, number))];
}

export function isWellFormed(state: RaftState, vector: CrashVector): boolean {
  const added = vector.length - foundersOf(state).length;
  if (added === 0) return true;
  if (state.membership === undefined || added < 0 || added % 2 === 1) return false;
  const { role } = partsOf(state.self);
  const isInAnId = (number: number): boolean => number < 10 || parseNodeId(`${role}-${number}`) !== undefined;
  return laterNumbersIn(state, vector).every(isInAnId);
}
