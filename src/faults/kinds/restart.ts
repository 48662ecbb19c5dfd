/** Nodes that stop and start again at once. As a duration, the same key says when killed nodes come back. */
import * as Schema from 'effect/Schema';
import { DurationUs } from '../../authoring/protocols/schemas/quantities.ts';
import { defineFault } from '../define.ts';
import type { Selection } from '../faults.ts';
import { selectorWordsOf } from '../selector-words.ts';

export interface RestartEffect {
  readonly kind: 'restart';
  readonly who: Selection;
}

const noNodes: Selection = { kind: 'nodes', nodes: [] };

export const restart = defineFault({
  name: 'restart',
  schema: ({ who }) =>
    Schema.Union([DurationUs, who]).annotate({
      description: 'With kill, powerOff or leave, the time until the nodes start again; alone, the nodes that restart.',
    }),
  read: (words, reader) => {
    if (typeof words !== 'number') return { who: reader.select(words) };
    reader.report([], 'alone, restart names the nodes; a duration needs kill or powerOff');
    return { who: noNodes };
  },
  write: ({ who }: RestartEffect) => selectorWordsOf(who),
  concerns: ['who'],
  lasts: 'none',
  strike: (_effect, node, nodes) => nodes.restartNode(node),
  endsLives: true,
});
