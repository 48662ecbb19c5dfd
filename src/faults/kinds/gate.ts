/**
 * The fault `gate`, which holds back the frames of one direction until it ends. The connection stays up, and datagrams
 * are dropped.
 */
import * as Schema from 'effect/Schema';
import { described } from '../../authoring/protocols/schemas/quantities.ts';
import type { Micros } from '../../kernel/time.ts';
import { defineFault } from '../define.ts';
import { farSideOf } from '../drawn-kind.ts';
import type { Selection } from '../faults.ts';
import { selectorWordsOf } from '../selector-words.ts';

export interface GateEffect {
  readonly kind: 'gate';
  readonly from: Selection;
  readonly to: Selection;
  readonly forUs?: Micros;
}

export const gate = defineFault({
  name: 'gate',
  schema: ({ who }) =>
    Schema.Struct({
      from: described(who, 'The senders.'),
      to: described(who, 'The receivers.'),
    }).annotate({ description: 'Holds application frames one way, and drops datagrams; the link stays up.' }),
  read: ({ from, to }, reader) => ({
    from: reader.select(from, ['from'], 'from'),
    to: reader.select(to, ['to'], 'to'),
  }),
  write: ({ from, to }: GateEffect) => ({ from: selectorWordsOf(from), to: selectorWordsOf(to) }),
  concerns: ['from', 'to'],
  lasts: 'open',
  frames: ({ from, to }) => ({ on: 'link', from, to, link: { hold: true } }),
  tell: ({ from, to }, words) => `gate from ${words(from)} to ${words(to)}`,
  drawn: [
    {
      name: 'gate',
      number: 6,
      begins: 'by observation too',
      draw: ({ name, who }, field) => {
        const others: Selection = { kind: 'nodes', nodes: farSideOf({ name, who }, field) };
        const [from, to] = field.draws.chance(`${name} outward`, 0.5) ? [who, others] : [others, who];
        return others.nodes.length === 0 ? undefined : { from, to };
      },
    },
  ],
});
