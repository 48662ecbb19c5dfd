/** The fields of a node's state that its role's author wrote, without the framework's own. */
import type { NodeState } from '../../src/explorer/api.ts';
import { compareValues } from './differences.ts';
import { entriesOf, isBranch, type Json } from './values.ts';

export interface StateField {
  readonly name: string;
  readonly value: Json;
  readonly isChanged: boolean;
  readonly before: Json | undefined;
}

/** The name under which the active states of a chart are listed. */
export const chartField = '(chart)';

/** These keys tell the context of a role with handlers (src/authoring/actors/handlers/context.ts) from that of a chart. */
const handlerKeys = ['state', 'known', 'options', 'periods', 'saving', 'finished'];

const partsOf = (value: Json | undefined): Map<string, Json> => new Map(isBranch(value) ? entriesOf(value) : []);

function ownFields(snapshot: Json | undefined): Map<string, Json> {
  const chart = partsOf(snapshot);
  if (chart.has('copies')) {
    const copies = [...partsOf(chart.get('copies'))];
    if (copies.length === 1) return ownFields(copies[0]![1]);
    return new Map(copies.map(([index, copy]) => [`copy ${index}`, Object.fromEntries(ownFields(copy))]));
  }
  const context = partsOf(chart.get('context'));
  if (handlerKeys.every((key) => context.has(key))) return partsOf(context.get('state'));
  const active = chart.get('value');
  return active === undefined ? context : new Map([[chartField, active], ...context]);
}

/** The fields after a step, or before one that threw. */
export function stateFields(before: NodeState | null, after: NodeState | null): StateField[] {
  const earlier = ownFields((before ?? after)?.snapshot);
  return [...ownFields((after ?? before)?.snapshot)].map(([name, value]) => ({
    name,
    value,
    before: earlier.get(name),
    isChanged: compareValues(name, earlier.get(name), value) !== undefined,
  }));
}
