/**
 * The neighbours to which a node gossips: a few other nodes, drawn once in each incarnation.
 *
 * Since comparing works both ways, a link serves the node that drew it and the node that was drawn. If
 * each node draws at least two neighbours, the graph is almost surely connected (T. I. Fenner,
 * A. M. Frieze, "On the connectivity of random m-orientable graphs and digraphs", Combinatorica 2, 1982).
 * No node has to remember all nodes, so a node's state does not grow with the network.
 */
import { present } from '../../kernel/assert.ts';
import { choose, type Dice } from '../../kernel/draws.ts';
import { compareNodeIds, makeNodeId, parseNodeId, type NodeId } from '../../kernel/ids.ts';

/**
 * Draws `count` neighbours from `nodes`, which have one role and are in id order. If there are no more than `count`
 * other nodes, it returns all of them, in that order.
 *
 * Numbers are drawn below a power of two, and a number that belongs to no node is drawn again. So a node that is
 * removed from a scenario is replaced where it was drawn, and no other neighbour changes.
 */
export function drawNeighbours(dice: Dice, self: NodeId, nodes: readonly NodeId[], count: number): readonly NodeId[] {
  if (nodes.length - 1 <= count) return nodes.filter((node) => node !== self);
  const { role } = present(parseNodeId(self), 'the role in a node id');
  const lastIndex = present(parseNodeId(nodes.at(-1)!), 'the index in a node id').index;
  let numberRange = 1;
  while (numberRange <= lastIndex) numberRange *= 2;
  const neighbours = new Set<NodeId>();
  for (let draw = 0; neighbours.size < count; draw += 1) {
    const number = choose(dice, `neighbour ${draw}`, numberRange);
    // If no node was removed, a node's index is its position in the list.
    const node = lastIndex === nodes.length - 1 ? nodes.at(number) : findInSorted(nodes, makeNodeId(role, number));
    if (node !== undefined && node !== self) neighbours.add(node);
  }
  return [...neighbours];
}

/**
 * Binary search in `nodes` (in id order). Returns the list's own string, so that many lists share it; undefined if
 * absent.
 */
function findInSorted(nodes: readonly NodeId[], node: NodeId): NodeId | undefined {
  let from = 0;
  let to = nodes.length;
  while (from < to) {
    const middle = (from + to) >> 1;
    const order = compareNodeIds(nodes[middle]!, node);
    if (order === 0) return nodes[middle];
    if (order < 0) from = middle + 1;
    else to = middle;
  }
  return undefined;
}
