/** The fault `partition`, which divides the network into sides that cannot reach each other. */
import * as Schema from 'effect/Schema';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { defineFault, type FaultReader } from '../define.ts';
import { farSideOf, withMates, type ChaosField, type DrawnStrike } from '../drawn-kind.ts';
import type { Selection } from '../faults.ts';
import { isObserver, selectorWordsOf, type SelectorWords } from '../selector-words.ts';

export interface PartitionEffect {
  readonly kind: 'partition';
  /** If a node matches several sides, the last of these sides wins. */
  readonly sides: readonly Selection[];
  readonly forUs?: Micros;
}

export const partition = defineFault({
  name: 'partition',
  schema: ({ side }) => Schema.Array(side).annotate({ description: 'Sides that cannot reach each other.' }),
  read: (words, reader) => ({ sides: withObserverLast(readSides(words, reader), reader) }),
  write: ({ sides }: PartitionEffect) => sides.map(selectorWordsOf),
  concerns: ['sides'],
  lasts: 'open',
  frames: ({ sides }) => ({ on: 'cut', sides }),
  tell: ({ sides }, words) => `partition ${sides.map(words).join(' | ')}`,
  drawn: [{ name: 'partition', number: 5, begins: 'by observation too', draw: drawnPartition }],
});

/**
 * Resolves the selectors in order, with `rest` last. A selector that picks nodes at random avoids the earlier sides.
 */
function readSides(words: readonly SelectorWords[], reader: FaultReader): Selection[] {
  const placedNodes = new Set<NodeId>();
  const sides: Selection[] = [];
  const restEntries = [...words.entries()].filter(([, side]) => side === 'rest');
  const otherEntries = [...words.entries()].filter(([, side]) => side !== 'rest');
  for (const [index, side] of [...otherEntries, ...restEntries]) {
    const selection = reader.select(side, [index], `side ${index}`, placedNodes);
    const nodes = selection.kind === 'nodes' ? selection.nodes : [];
    const nodeOnTwoSides = nodes.find((node) => placedNodes.has(node));
    if (nodeOnTwoSides !== undefined) reader.report([index], whyNotOnTwoSides(nodeOnTwoSides, sides, reader));
    if (side === 'rest' && nodes.length === 0) {
      reader.report([index], 'matches nothing: the other sides hold every node');
    }
    for (const node of reader.withMates(nodes)) placedNodes.add(node);
    sides[index] = selection;
  }
  if (words.length < 2) reader.report([], 'expected at least two sides, such as [{worker: 0..9}, rest]');
  if (!words.includes('rest') || !sides.some(({ kind }) => kind === 'state')) return sides;
  // `rest` goes first, so that a side that is selected by state at run time overrides it.
  return [...restEntries, ...otherEntries].map(([index]) => sides[index]!);
}

/**
 * Moves the side `observer` to the end, so that it overrides the other sides. The observer is the node whose
 * observation triggers the fault.
 */
function withObserverLast(sides: readonly Selection[], reader: FaultReader): Selection[] {
  const observers = sides.filter(isObserver);
  if (observers.length > 1) reader.report([], 'the observer is on two sides');
  return [...sides.filter((side) => !isObserver(side)), ...observers];
}

function whyNotOnTwoSides(node: NodeId, sides: readonly Selection[], reader: FaultReader): string {
  const placed = new Set(sides.flatMap((side) => (side.kind === 'nodes' ? side.nodes : [])));
  if (placed.has(node)) return `${node} is on two sides`;
  const mate = reader.withMates([node]).find((other) => placed.has(other));
  return `${node} and ${mate} share a machine, which a partition cannot divide: put them on one side`;
}

/** The probability that another node joins an isolated node. */
const alsoIsolatedChance = 0.2;

/**
 * Draws a partition for chaos. If the victims are known in advance, further nodes may be isolated with them, but only
 * where `chaos.atOnce` does not limit how many nodes of their role may be faulty at once.
 */
function drawnPartition(
  { name, who }: DrawnStrike,
  field: ChaosField,
): { readonly sides: readonly Selection[] } | undefined {
  const { draws, roles, struck: candidates } = field;
  if (who.kind === 'state') {
    // The victims' side goes last, so that it overrides the far side.
    return { sides: [{ kind: 'nodes', nodes: farSideOf({ name, who }, field) }, who] };
  }
  const unlimitedNodes = new Set(roles.filter(({ atOnceMax }) => atOnceMax === Infinity).flatMap(({ nodes }) => nodes));
  const limitedNodes = new Set(
    withMates(
      candidates.filter((node) => !unlimitedNodes.has(node)),
      field,
    ),
  );
  const alsoIsolated = new Set(
    candidates.filter((node) => !limitedNodes.has(node) && draws.chance(`${name} with ${node}`, alsoIsolatedChance)),
  );
  const side = candidates.filter((node) => who.nodes.includes(node) || alsoIsolated.has(node));
  const farSide = farSideOf({ name, who: { kind: 'nodes', nodes: side } }, field);
  if (farSide.length === 0) return undefined;
  return {
    sides: [
      { kind: 'nodes', nodes: farSide },
      { kind: 'nodes', nodes: side },
    ],
  };
}
