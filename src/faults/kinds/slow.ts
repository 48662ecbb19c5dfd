/** Nodes whose processor is slower. */
import * as Schema from 'effect/Schema';
import { described } from '../../authoring/protocols/schemas/quantities.ts';
import type { Micros } from '../../kernel/time.ts';
import { Factor } from '../bounds.ts';
import { defineFault } from '../define.ts';
import type { Selection } from '../faults.ts';
import { selectorWordsOf } from '../selector-words.ts';

export interface SlowEffect {
  readonly kind: 'slow';
  readonly who: Selection;
  readonly factor: number;
  readonly forUs?: Micros;
}

export const slow = defineFault({
  name: 'slow',
  schema: ({ who }) =>
    Schema.Struct({
      nodes: described(who, 'The affected nodes.'),
      factor: described(Factor, 'Multiplies processing time.'),
    }).annotate({ description: 'Slows processors down.' }),
  read: ({ nodes, factor }, reader) => ({ who: reader.select(nodes, ['nodes']), factor }),
  write: ({ who, factor }: SlowEffect) => ({ nodes: selectorWordsOf(who), factor }),
  concerns: ['who'],
  lasts: 'open',
  strike: ({ factor }, node, nodes, fault) => nodes.slowNode(node, fault, factor),
  relieve: (_effect, node, nodes, fault) => void nodes.slowNode(node, fault, 1),
  nodeState: 'slow',
  weaker: {
    amounts: (effect) => [{ size: Math.ceil(effect.factor), least: 2, put: (factor) => ({ ...effect, factor }) }],
  },
  drawn: [
    {
      name: 'slow',
      number: 4,
      begins: 'by time',
      draw: ({ name, who }, { draws, strength }) => ({
        who,
        factor: draws.between(`${name} factor`, Math.min(2, strength.slow), strength.slow),
      }),
    },
  ],
  load: ({ factor }) => ({ slowFactor: factor }),
  liveRefusal: () => 'a live world does not slow processors down',
});
