/**
 * Nearest neighbours by a k-d tree that splits at the median of the widest axis (J. H. Friedman, J. L. Bentley, R. A.
 * Finkel, "An algorithm for finding best matches in logarithmic expected time", ACM TOMS 3, 1977).
 */
import { compareText } from '../../../kernel/ids.ts';

export type NamedPoint = { readonly name: string; readonly point: readonly number[] };
export type KdTree = (NamedPoint & { readonly axis: number; readonly below: KdTree; readonly above: KdTree }) | null;
export type Neighbour = { readonly name: string; readonly distance: number };

function spreadOf(points: readonly NamedPoint[], axis: number): number {
  const values = points.map(({ point }) => point[axis]!);
  return values.reduce((a, b) => Math.max(a, b)) - values.reduce((a, b) => Math.min(a, b));
}

export function buildKdTree(points: readonly NamedPoint[]): KdTree {
  if (points.length === 0) return null;
  const spreads = points[0]!.point.map((_, axis) => spreadOf(points, axis));
  const axis = spreads.indexOf(Math.max(...spreads));
  const sorted = points.toSorted((a, b) => a.point[axis]! - b.point[axis]!);
  const middle = sorted.length >> 1;
  return {
    ...sorted[middle]!,
    axis,
    below: buildKdTree(sorted.slice(0, middle)),
    above: buildKdTree(sorted.slice(middle + 1)),
  };
}

/**
 * The `count` points with the least Euclidean distance from `query`, nearest first; equal distances are ordered by
 * name.
 */
export function nearestIn(tree: KdTree, query: readonly number[], count: number): Neighbour[] {
  const best: Neighbour[] = [];
  const visit = (node: KdTree): void => {
    if (node === null) return;
    const offsets = query.map((value, axis) => value - node.point[axis]!);
    const offset = offsets[node.axis]!;
    visit(offset < 0 ? node.below : node.above);
    const distance = Math.sqrt(offsets.reduce((sum, one) => sum + one * one, 0));
    const before = best.findLastIndex((other) => (other.distance - distance || compareText(other.name, node.name)) < 0);
    best.splice(before + 1, 0, { name: node.name, distance });
    if (best.length > count) best.pop();
    if (Math.abs(offset) <= (best[count - 1]?.distance ?? Infinity)) visit(offset < 0 ? node.above : node.below);
  };
  visit(tree);
  return best;
}
