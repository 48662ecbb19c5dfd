/** Sides of a network that cannot reach each other. */
import * as Schema from 'effect/Schema';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { defineFault, type FaultReader } from '../define.ts';
import { farSideOf, withMates, type ChaosField, type DrawnStrike } from '../drawn-kind.ts';
import type { Selection } from '../faults.ts';
import { isObserver, selectorWordsOf, type SelectorWords } from '../selector-words.ts';

export interface PartitionEffect {
  readonly kind: 'partition';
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

/** Sides are drawn one after another and share no node; `rest` is resolved last. */
function readSides(words: readonly SelectorWords[], reader: FaultReader): Selection[] {
  const taken = new Set<NodeId>();
  const sides: Selection[] = [];
  const isRest = (side: SelectorWords): number => (side === 'rest' ? 1 : 0);
  const restLast = [...words.entries()].sort(([a, left], [b, right]) => isRest(left) - isRest(right) || a - b);
  for (const [index, side] of restLast) {
    const selection = reader.select(side, [index], `side ${index}`, taken);
    const nodes = selection.kind === 'nodes' ? selection.nodes : [];
    const twice = nodes.find((node) => taken.has(node));
    if (twice !== undefined) reader.report([index], whyNotOnTwoSides(twice, sides, reader));
    if (side === 'rest' && nodes.length === 0) {
      reader.report([index], 'matches nothing: the other sides hold every node');
    }
    for (const node of reader.withMates(nodes)) taken.add(node);
    sides[index] = selection;
  }
  if (words.length < 2) reader.report([], 'expected at least two sides, such as [{worker: 0..9}, rest]');
  if (!words.includes('rest') || !sides.some(({ kind }) => kind === 'state')) return sides;
  // The last side that names a node is its side, so a side by state takes its nodes from the rest before it.
  return restLast.toSorted(([, left], [, right]) => isRest(right) - isRest(left)).map(([index]) => sides[index]!);
}

/** The last side that names a node is its side, so the observer leaves any other side that has it. */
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
const companyChance = 0.2;

/** A victim selected by name may be isolated together with nodes of roles that have no limit. */
function drawnPartition(
  { name, who }: DrawnStrike,
  field: ChaosField,
): { readonly sides: readonly Selection[] } | undefined {
  const { draws, roles, struck } = field;
  if (who.kind === 'state') {
    // The last side that names a node is its side.
    return { sides: [{ kind: 'nodes', nodes: farSideOf({ name, who }, field) }, who] };
  }
  const free = new Set(roles.filter(({ atOnceMax }) => atOnceMax === Infinity).flatMap(({ nodes }) => nodes));
  const limited = new Set(
    withMates(
      struck.filter((node) => !free.has(node)),
      field,
    ),
  );
  const company = new Set(
    struck.filter((node) => !limited.has(node) && draws.chance(`${name} with ${node}`, companyChance)),
  );
  const side = struck.filter((node) => who.nodes.includes(node) || company.has(node));
  const others = farSideOf({ name, who: { kind: 'nodes', nodes: side } }, field);
  if (others.length === 0) return undefined;
  return {
    sides: [
      { kind: 'nodes', nodes: others },
      { kind: 'nodes', nodes: side },
    ],
  };
}
