/** Nodes that stop, like a process that is killed: the machine closes their connections. */
import type { Micros } from '../../kernel/time.ts';
import { defineFault } from '../define.ts';
import type { Selection } from '../faults.ts';
import { selectorWordsOf } from '../selector-words.ts';

/** The effect of both kinds that stop nodes. */
export interface StopEffect {
  readonly kind: 'kill' | 'powerOff';
  readonly who: Selection;
  readonly restartAfterUs?: Micros;
}

export const kill = defineFault({
  name: 'kill',
  schema: ({ who }) => who.annotate({ description: 'Stops nodes; their peers learn it one latency later.' }),
  read: (words, reader) => ({ who: reader.select(words) }),
  write: ({ who }: StopEffect) => selectorWordsOf(who),
  concerns: ['who'],
  lasts: 'restart',
  strike: ({ restartAfterUs }, node, nodes) => nodes.killNode(node, 'kill', restartAfterUs),
  endsLives: true,
  drawn: [{ name: 'kill', number: 1, begins: 'by observation too', draw: ({ who }) => ({ who }) }],
});

/** The effect without its restart, if it has one. Only programs of earlier releases use this. */
export function withoutRestart({ kind, who, restartAfterUs }: StopEffect): readonly StopEffect[] {
  return restartAfterUs === undefined ? [] : [{ kind, who }];
}
