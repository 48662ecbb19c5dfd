/**
 * Who the neighbours of a node are. Every graph is connected and symmetric, and all of its nodes have the same degree.
 */
import { childKey, seedKey } from '../../../kernel/draws.ts';
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import { permutation, streamOf } from '../../../ml/streams.ts';
import { learnersOf, type Learners } from '../../learning/learner/options.ts';

export const neighboursMax = 64;

export interface Graph {
  readonly topology: 'ring' | 'random' | 'all';
  readonly neighbours?: number;
  readonly seed: number;
  readonly learners: Learners;
}

export function degreeOf({ topology, neighbours = topology === 'ring' ? 2 : 4, learners: { count } }: Graph): number {
  return topology === 'all' ? count - 1 : Math.min(neighbours, count - 1);
}

/**
 * A circulant graph: nodes stand in a cycle, and each is linked to those at some distances on both sides. A ring has
 * the id order and the shortest distances. A random graph draws the order, and every distance but 1.
 */
export function neighboursOf(graph: Graph, self: NodeId, nodes: readonly NodeId[] = learnersOf(graph)): NodeId[] {
  const count = nodes.length;
  const degree = Math.min(degreeOf(graph), count - 1);
  const own = nodes.indexOf(self);
  const stream = streamOf(childKey(seedKey(graph.seed, 0), 'neighbours'));
  const upTo = (length: number): number[] =>
    graph.topology === 'random' ? [...permutation(length, stream)] : Array.from({ length }, (_, index) => index);
  const order = upTo(count);
  if (degree === count - 1) return inIdOrder(order.filter((index) => index !== own).map((index) => nodes[index]!));
  const distances = [
    1,
    ...upTo(Math.floor((count - 1) / 2) - 1)
      .slice(0, degree / 2 - 1)
      .map((index) => index + 2),
  ];
  const place = order.indexOf(own);
  return inIdOrder(distances.flatMap((by) => [by, count - by]).map((by) => nodes[order[(place + by) % count]!]!));
}
