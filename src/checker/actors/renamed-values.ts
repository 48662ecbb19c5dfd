/**
 * Renames nodes throughout a plain value: in whole strings, inside strings, and in keys.
 *
 * Lists keep their order, because it may be an order of arrival. Only a field that is declared to hold a set of nodes
 * is sorted by id again. Omitting such a declaration only makes the symmetry save fewer states, whereas a wrong one
 * merges states that differ.
 */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { inIdOrder, type NodeId } from '../../kernel/ids.ts';
import { isRecord } from '../../kernel/values/rich-values.ts';

/** A list or a Set of nodes in id order. */
function sortNodes(nodes: Value): Value {
  if (Array.isArray(nodes)) return inIdOrder(nodes as NodeId[]);
  return isRecord(nodes) && nodes['$rich'] === 'Set' ? { ...nodes, items: sortNodes(nodes['items'] ?? null) } : nodes;
}

export class ValueRenaming {
  readonly #newNames: ReadonlyMap<NodeId, NodeId>;
  readonly #setsOfNodes: ReadonlySet<string>;
  readonly #spoken: RegExp;

  /** `newNames` has the nodes that get another name, `setsOfNodes` the names of fields that hold sets. */
  constructor(newNames: ReadonlyMap<NodeId, NodeId>, setsOfNodes: readonly string[]) {
    this.#newNames = newNames;
    this.#setsOfNodes = new Set(setsOfNodes);
    this.#spoken = new RegExp(`(?<![a-z0-9-])(?:${[...newNames.keys()].join('|')})(?![a-z0-9-])`, 'gu');
  }

  of(value: Value): Value {
    if (typeof value === 'string') return this.#text(value);
    if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value;
    return Array.isArray(value) ? value.map((item: Value) => this.of(item)) : this.#map(value as ValueMap);
  }

  #text(text: string): string {
    if (!text.includes('-')) return text;
    return this.#newNames.get(text) ?? text.replaceAll(this.#spoken, (name) => this.#newNames.get(name)!);
  }

  #map(map: ValueMap): ValueMap {
    return Object.fromEntries(
      Object.entries(map).map(([key, value]) => {
        const renamed = this.of(value);
        return [this.#text(key), this.#setsOfNodes.has(key) ? sortNodes(renamed) : renamed];
      }),
    );
  }
}
