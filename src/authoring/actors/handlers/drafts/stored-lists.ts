/** Arrays as a role's state stores them: flat while they are short, and else as persistent trees. */
import type { Value } from '../../../../kernel/codec.ts';
import {
  isList,
  itemAt,
  itemsFrom,
  TreeEditor,
  makeSparseTree,
  trimTree,
  type SparseTree,
} from '../../../../kernel/collections/sparse-tree.ts';
import { isRecord } from '../../../../kernel/values/rich-values.ts';

/** A collection of up to this many items has one stored form, so that the checker merges equal states. */
export const flatItemsMax = 64;

/** A tree is rebuilt once it has this many positions for each item. The removals before have paid for that. */
export const positionsPerItemMax = 8;

/** The items lie at the positions in [start, end), so that the first ones can go without moving the others. */
type LargeArray = SparseTree & { readonly $rich: 'LargeArray'; readonly start: number; readonly end: number };
export type StoredList = readonly Value[] | LargeArray;

export const isStoredList = (value: Value): value is StoredList =>
  isList(value) || (isRecord(value) && value['$rich'] === 'LargeArray');

/** The result is frozen, so that `freezeDeep` of kernel/values/plain-values does not walk its tree. */
const largeArray = ({ height, root }: SparseTree, start: number, end: number): LargeArray =>
  Object.freeze({ $rich: 'LargeArray', start, end, height, root });

export const makeStoredList = (items: readonly Value[]): StoredList =>
  items.length <= flatItemsMax ? items : largeArray(makeSparseTree(items), 0, items.length);

export const countListElements = (list: StoredList): number => (isList(list) ? list.length : list.end - list.start);

export const elementAt = (list: StoredList, index: number): Value =>
  isList(list) ? list[index]! : itemAt(list, list.start + index);

/** The items in [from, to), and then `changes` at indices that count from `from`. They may append, but leave no gap. */
export function editedList(
  list: StoredList,
  from: number,
  to: number,
  changes: readonly (readonly [index: number, item: Value])[],
): StoredList {
  if (isList(list) || from >= to) {
    const items = isList(list) ? [...list].slice(from, to) : [];
    for (const change of changes) items[change[0]] = change[1];
    return makeStoredList(items);
  }
  const start = list.start + from;
  let end = list.start + to;
  const tree = new TreeEditor(start === list.start && end === list.end ? list : trimTree(list, start, end));
  for (const [index, item] of changes) {
    tree.set(start + index, item);
    end = Math.max(end, start + index + 1);
  }
  const length = end - start;
  if (length <= flatItemsMax || end > length * positionsPerItemMax) return makeStoredList(itemsFrom(tree, start));
  return largeArray(tree, start, end);
}
