/** Nodes whose tasks fail, like a processor that falls off its bus. */
import * as Schema from 'effect/Schema';
import { Share, described } from '../../authoring/protocols/schemas/quantities.ts';
import type { Micros } from '../../kernel/time.ts';
import { defineFault } from '../define.ts';
import type { ComputeFault, Selection } from '../faults.ts';
import { selectorWordsOf } from '../selector-words.ts';

export interface ComputeEffect {
  readonly kind: 'compute';
  readonly who: Selection;
  readonly compute: ComputeFault;
  readonly forUs?: Micros;
}

export const computeFault = defineFault({
  name: 'compute',
  schema: ({ who }) =>
    Schema.Struct({
      nodes: described(who, 'The affected nodes.'),
      fail: Share.annotate({ description: 'Chance for each task that ends meanwhile to fail.' }),
    }).annotate({ description: 'Makes tasks fail with the reason deviceFailed.' }),
  read: ({ nodes, fail }, reader) => {
    if (fail === 0) reader.report(['fail'], 'does nothing: the probability must be above 0%');
    return { who: reader.select(nodes, ['nodes']), compute: { fail } };
  },
  write: ({ who, compute: { fail } }: ComputeEffect) => ({ nodes: selectorWordsOf(who), fail }),
  concerns: ['who'],
  lasts: 'open',
  strike: (effect, node, nodes, fault) => {
    nodes.faultCompute(node, fault, effect.compute);
    return false; // A task that fails is the hit.
  },
  relieve: (_effect, node, nodes, fault) => nodes.faultCompute(node, fault, null),
  tell: ({ who }, words) => `fail tasks of ${words(who)}`,
  weaker: {
    amounts: (effect) => [
      {
        size: Math.ceil(effect.compute.fail * 100),
        least: 1,
        put: (percent) => ({ ...effect, compute: { fail: percent / 100 } }),
      },
    ],
  },
  drawn: [
    {
      // It is drawn only on request, because it has no effect on roles that compute no tasks.
      name: 'compute',
      number: 12,
      byNameOnly: true,
      begins: 'by observation too',
      draw: ({ name, who }, { draws, strength }) => {
        const percent = draws.between(`${name} fail`, 1, Math.max(1, Math.floor(strength.fail * 100)));
        const fail = Math.min(percent / 100, strength.fail);
        return fail === 0 ? undefined : { who, compute: { fail } };
      },
    },
  ],
});
