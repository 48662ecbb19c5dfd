/**
 * Rewrites a fault in the short forms that people write: `{ id: worker-03 }` for a list of one, `{ worker: all }` for
 * all nodes of a role, `{ worker: 0..4 }` for a range, and `rest` for the last side of a partition.
 *
 * It works on the plain values of a file, and changes no meaning. It never writes a count such as `{ worker: 5 }`,
 * because those nodes would be drawn again.
 */
import { faultKindNamed } from '../../faults/registry.ts';
import type { SelectorWords } from '../../faults/selector-words.ts';
import { compareText, makeNodeId, parseNodeId, type NodeId } from '../../kernel/ids.ts';
import type { SourceValue as PlainValue } from '../text/source.ts';

type PlainMap = { readonly [key: string]: PlainValue };

/** A range needs at least this many nodes. Fewer nodes are named one by one. */
const rangeNodesMin = 3;

/** A fault's values in their short forms. `nodes` are all nodes of the scenario, in id order. */
export function shortFault(fault: PlainMap, nodes: readonly NodeId[]): PlainMap {
  const needsNoMoment = Object.keys(fault).some((key) => faultKindNamed(key)?.fromStart === true);
  const entries = Object.entries(fault).flatMap(([key, value]): [string, PlainValue][] => {
    if (key === 'at') return needsNoMoment ? [] : [[key, shortMoment(value)]];
    if (Array.isArray(value)) return [[key, shortSides(value as readonly PlainValue[], nodes)]];
    return [[key, shortSelectors(value, nodes)]];
  });
  return Object.fromEntries(entries);
}

/** A trigger without its empty parts: no fields to match, no time to wait. */
function shortMoment(at: PlainValue): PlainValue {
  if (typeof at !== 'object' || at === null || Array.isArray(at)) return at;
  return Object.fromEntries(
    Object.entries(at as PlainMap).filter(([key, value]) => {
      if (key === 'where') return Object.keys(value as PlainMap).length > 0;
      return key !== 'after' || value !== '0us';
    }),
  );
}

function idsOf(value: PlainValue): readonly NodeId[] | undefined {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return undefined;
  const { ids, ...otherFields } = value as PlainMap;
  return Array.isArray(ids) && Object.keys(otherFields).length === 0 ? (ids as readonly NodeId[]) : undefined;
}

/** Shortens a selector, or the selectors among the fields of one effect. */
function shortSelectors(value: PlainValue, nodes: readonly NodeId[]): PlainValue {
  const ids = idsOf(value);
  if (ids !== undefined) return shortSelector(ids, nodes);
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(
    Object.entries(value as PlainMap).map(([key, inner]) => {
      const innerIds = idsOf(inner);
      return [key, innerIds === undefined ? inner : shortSelector(innerIds, nodes)];
    }),
  );
}

/** The last side is written as `rest` when it has all remaining nodes, and there are many of them. */
function shortSides(sides: readonly PlainValue[], nodes: readonly NodeId[]): PlainValue {
  const ids = sides.map(idsOf);
  const last = ids.at(-1);
  const otherSidesNodes = new Set(ids.slice(0, -1).flatMap((side) => side ?? []));
  const areAllListed = ids.every((side) => side !== undefined);
  const isRest = areAllListed && last!.length >= rangeNodesMin && otherSidesNodes.size + last!.length === nodes.length;
  const shown = isRest ? sides.slice(0, -1) : sides;
  return [...shown.map((side) => shortSelectors(side, nodes)), ...(isRest ? ['rest'] : [])];
}

/** The shortest selector of exactly these nodes. */
export function shortSelector(ids: readonly NodeId[], nodes: readonly NodeId[]): SelectorWords & PlainValue {
  if (ids.length === 1) return { id: ids[0]! };
  if (ids.length === nodes.length) return 'all';
  const roles = [...new Set(ids.map(roleOf))].sort(compareText);
  const ranges = roles.map((role) =>
    rangeOf(
      role,
      ids.filter((id) => roleOf(id) === role),
      nodes,
    ),
  );
  if (ranges.includes(undefined)) return { ids };
  return Object.fromEntries(roles.map((role, place) => [role, ranges[place]!]));
}

const roleOf = (id: NodeId): string => parseNodeId(id)?.role ?? '';

/** `all`, or a range that selects exactly these nodes of a role; undefined if neither does. */
function rangeOf(role: string, ids: readonly NodeId[], nodes: readonly NodeId[]): string | undefined {
  const roleNodes = nodes.filter((node) => roleOf(node) === role);
  if (ids.length === roleNodes.length) return 'all';
  const indices = ids.map((id) => parseNodeId(id)!.index);
  const first = indices.reduce((a, b) => Math.min(a, b));
  const last = indices.reduce((a, b) => Math.max(a, b));
  const within = roleNodes.filter((node) => parseNodeId(node)!.index >= first && parseNodeId(node)!.index <= last);
  const isRange = ids.length >= rangeNodesMin && within.length === ids.length && ids.includes(makeNodeId(role, first));
  return isRange ? `${first}..${last}` : undefined;
}
