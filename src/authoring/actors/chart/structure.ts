/** The states of a chart as a tree, for drawings: each under the name that places.ts gives it. */
import type { AnyStateMachine, AnyStateNode } from 'xstate';
import { rootName } from './places.ts';

export interface StateShape {
  readonly id: string;
  readonly key: string;
  /** Null for the chart itself. */
  readonly parent: string | null;
  readonly type: 'atomic' | 'compound' | 'parallel' | 'final' | 'history';
  /** The initial child of a compound state. */
  readonly initial: string | null;
}

/** All states in pre-order, starting with the root. */
export function listStateShapes({ root }: AnyStateMachine): StateShape[] {
  return shapesWithin(root, null);
}

function shapesWithin(node: AnyStateNode, parent: string | null): StateShape[] {
  const { path, key, type } = node;
  const id = path.length === 0 ? rootName : path.join('.');
  const begins =
    type === 'compound' ? (node.initial as { readonly target?: readonly AnyStateNode[] }).target?.[0] : undefined;
  const inner = Object.values(node.states) as AnyStateNode[];
  const own: StateShape = { id, key, parent, type, initial: begins === undefined ? null : begins.path.join('.') };
  return [own, ...inner.flatMap((state) => shapesWithin(state, id))];
}
