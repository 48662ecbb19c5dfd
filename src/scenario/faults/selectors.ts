/**
 * Selectors: from `{worker: 5}` to the nodes that are meant.
 *
 * A number draws that many nodes, by rank under a keyed hash of (seed, salt, fault, node), so that
 * removing a node re-picks no other. A range selects by index, `all` selects all nodes of a role, a
 * region all nodes in it. Any other word is a state, which only the instant of the fault can
 * resolve.
 */
import type { Selection } from '../../faults/faults.ts';
import {
  observerSelection,
  type RoleSelection,
  type SelectorKeys,
  type SelectorWords,
} from '../../faults/selector-words.ts';
import { childKey, drawWord, purposes, type DrawKey } from '../../kernel/draws.ts';
import { compareNodeIds, inIdOrder, parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { regionKey, regionOf } from '../../simulator/network/links.ts';
import { nearestWord } from '../nearest-word.ts';
import type { KeyPath } from '../problems.ts';
import { allNodes, reportUnknown, waysOf, type ResolveContext } from '../resolve-context.ts';
import { versionsOf } from '../roles/role-versions.ts';

export interface SelectorPlace {
  readonly path: KeyPath;
  /** What the draw is keyed by: the fault's id, and the side where a fault has several selectors. */
  readonly drawName: string;
  /** Nodes that are taken already and not drawn again. */
  readonly taken: ReadonlySet<NodeId>;
  /** Whether it belongs to a fault or a call that waits for an observation. */
  readonly hasObserver?: boolean;
}

const rangePattern = /^(\d+)\.\.(\d+)$/u;
const noNodes: Selection = { kind: 'nodes', nodes: [] };

/** The selection that a selector means; a selector that matches nothing is reported. */
export function resolveSelector(words: SelectorWords, place: SelectorPlace, context: ResolveContext): Selection {
  if (words === 'all') return { kind: 'nodes', nodes: allNodes(context) };
  if (words === 'rest') return { kind: 'nodes', nodes: allNodes(context).filter((node) => !place.taken.has(node)) };
  if (words === 'observer') {
    if (place.hasObserver === true) return observerSelection;
    const remedy = context.nodes.has(words) ? 'for the role, write { observer: all }' : 'select by role or id instead';
    context.report(place.path, `only a fault or a call with \`at: { observe: KIND }\` has an observer: ${remedy}`);
    return noNodes;
  }
  const state = stateSelection(words, place.path, context);
  if (state !== undefined) return state;
  const nodes = new Set<NodeId>();
  for (const [key, value] of Object.entries(words)) {
    const path = [...place.path, key];
    for (const node of selectedBy(key, value, { ...place, path }, context)) nodes.add(node);
  }
  if (Object.keys(words).length === 0) {
    context.report(place.path, 'selects no node: expected {role: …}, {id: …}, {ids: […]}, {region: …} or all');
  }
  return { kind: 'nodes', nodes: inIdOrder(nodes) };
}

/** Keys of a selector that are not roles. */
const otherKeys: ReadonlySet<string> = new Set(['id', 'ids', 'region']);

function selectedBy(key: string, value: unknown, place: SelectorPlace, context: ResolveContext): readonly NodeId[] {
  if (key === 'region') return inRegion(value as string, place.path, context);
  if (!otherKeys.has(key)) return selectFromRole(key, value as RoleSelection, place, context);
  return resolveNamedNodes([value as string | readonly string[]].flat(), place.path, context);
}

/** All nodes in a region of the latency table: a zone that fails as a whole. */
function inRegion(region: string, path: KeyPath, context: ResolveContext): readonly NodeId[] {
  const { latency, startKey } = context;
  if (latency.kind !== 'regions') {
    context.report(path, 'selects by region, but the network has none: define them in network.latency.regions');
    return [];
  }
  if (!latency.regions.includes(region)) {
    reportUnknown(context, path, 'region', region, latency.regions);
    return [];
  }
  const ways = waysOf(context);
  const nodes = allNodes(context).filter(
    (node) => latency.regions[regionOf(latency, regionKey(startKey, ways.firstOf(node)))] === region,
  );
  if (nodes.length === 0) context.report(path, `matches nothing: no node is in ${region} with this seed`);
  return nodes;
}

/** A selection by state, which cannot be combined with others. */
function stateSelection(words: SelectorKeys, path: KeyPath, context: ResolveContext): Selection | undefined {
  const byState = Object.entries(words).find(([key, value]) => !otherKeys.has(key) && isState(value));
  if (byState === undefined) return undefined;
  const [role, state] = byState as [string, string];
  if (Object.keys(words).length > 1) {
    context.report([...path, role], `a selection by state ("${state}") must be the only selector`);
  }
  if (rolesNodes(role, [...path, role], context).length === 0) return noNodes;
  const states = statesOf(role, context);
  if (state === 'observer' && !states.has(state)) {
    context.report(
      [...path, role],
      `for the node that made the observation, write \`observer\` in place of { ${role}: observer }`,
    );
    return noNodes;
  }
  if (!states.has(state)) {
    const labels = new Set(versionsOf(context.vocabulary, role).flatMap((version) => version.labels ?? []));
    const noun = labels.size === 0 ? 'state or tag' : 'label or state';
    const known = [...(labels.size === 0 ? states : labels)].join(', ') || 'none';
    const message = `unknown ${noun} of role ${role} "${state}" in this scenario: it has ${known}`;
    context.report([...path, role], message, nearestWord(state, states));
    return noNodes;
  }
  return { kind: 'state', role, state };
}

function isState(value: unknown): value is string {
  return typeof value === 'string' && value !== 'all' && !/^\d/u.test(value);
}

/** What is read of a state of a chart. */
interface StateNode {
  readonly key: string;
  readonly tags: readonly string[];
  readonly states: object;
}

/** Names of a role's labels, and of the states and tags of its chart, nested ones too. */
function statesOf(role: string, context: ResolveContext): Set<string> {
  const names = new Set(versionsOf(context.vocabulary, role).flatMap(({ labels = [] }) => labels));
  const visit = (node: StateNode, { top }: { readonly top: boolean }): void => {
    if (!top) names.add(node.key);
    for (const tag of node.tags) names.add(tag);
    for (const child of Object.values(node.states)) visit(child as StateNode, { top: false });
  };
  for (const { machine } of versionsOf(context.vocabulary, role)) visit(machine.root, { top: true });
  return names;
}

function rolesNodes(role: string, path: KeyPath, context: ResolveContext): readonly NodeId[] {
  const nodes = context.nodes.get(role) ?? [];
  if (nodes.length === 0) context.report(path, `matches nothing: this scenario has no node of role ${role}`);
  return nodes;
}

function selectFromRole(
  role: string,
  value: RoleSelection,
  place: SelectorPlace,
  context: ResolveContext,
): readonly NodeId[] {
  const nodes = rolesNodes(role, place.path, context);
  if (nodes.length === 0) return [];
  if (value === 'all') return nodes;
  // A quoted number is a number, since no state has such a name.
  const count = /^[1-9]\d{0,5}$/u.test(String(value)) ? Number(value) : value;
  if (typeof count === 'number') return drawn(role, count, nodes, place, context);
  const range = rangePattern.exec(String(value));
  if (range === null) {
    const expected = 'expected a count from 1, all, or indices such as 3..7 (0..0 is the first node)';
    context.report(place.path, `"${value}" is not a range: ${expected}`);
    return [];
  }
  const first = Number(range[1]);
  const last = Number(range[2]);
  const matched = nodes.filter((node) => isWithin(node, first, last));
  if (matched.length === 0) {
    const there = `${nodes[0]} to ${nodes.at(-1)}`;
    context.report(place.path, `matches nothing: no ${role} has an index in ${value} (there are ${there})`);
  }
  return matched;
}

function isWithin(node: NodeId, first: number, last: number): boolean {
  const index = parseNodeId(node)?.index ?? -1;
  return index >= first && index <= last;
}

function drawn(
  role: string,
  count: number,
  nodes: readonly NodeId[],
  place: SelectorPlace,
  context: ResolveContext,
): readonly NodeId[] {
  const free = nodes.filter((node) => !place.taken.has(node));
  if (count > free.length) {
    context.report(place.path, `asks for ${count} nodes of role ${role}, but there are only ${free.length}`);
    return [];
  }
  const ranked = rankedByHash(free, childKey(context.key, `select ${place.drawName}`));
  const { drawnLast } = context;
  if (drawnLast !== undefined) ranked.sort((a, b) => Number(drawnLast.has(a)) - Number(drawnLast.has(b)));
  return ranked.slice(0, count);
}

/** Nodes by the rank of a keyed hash of their ids; each node's rank is its own. */
export function rankedByHash(nodes: readonly NodeId[], key: DrawKey): NodeId[] {
  const rank = new Map(nodes.map((node) => [node, drawWord(childKey(key, node), purposes.rank)]));
  return [...nodes].sort((a, b) => rank.get(a)! - rank.get(b)! || compareNodeIds(a, b));
}

function resolveNamedNodes(ids: readonly string[], path: KeyPath, context: ResolveContext): readonly NodeId[] {
  const everybody = new Set(allNodes(context));
  if (ids.length === 0) context.report(path, 'matches nothing: the list is empty');
  for (const id of ids) if (!everybody.has(id)) reportUnknown(context, path, 'node', id, everybody);
  return ids.filter((id) => everybody.has(id));
}
