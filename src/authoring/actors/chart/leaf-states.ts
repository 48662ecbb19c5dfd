/** The leaf states of a role's chart. They identify a node's state; the other states only group them. */
import type { RoleDefinition } from '../define.ts';

interface ChartState {
  readonly key: string;
  readonly states: Readonly<Record<string, ChartState>>;
}

export function leafStatesOf({ machine }: Pick<RoleDefinition, 'machine'>): ReadonlySet<string> {
  const leaves = new Set<string>();
  const visit = ({ key, states }: ChartState): void => {
    const inner = Object.values(states);
    if (inner.length === 0) leaves.add(key);
    for (const state of inner) visit(state);
  };
  visit(machine.root as ChartState);
  return leaves;
}
