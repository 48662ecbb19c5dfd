/** Nodes that lose their power: no peer is told, and a disk may lose what it had not written. */
import { defineFault } from '../define.ts';
import { selectorWordsOf } from '../selector-words.ts';
import { plainerStops, type StopEffect } from './kill.ts';

export const powerOff = defineFault({
  name: 'powerOff',
  schema: ({ who }) => who.annotate({ description: 'Stops nodes like a power failure: their peers are not told.' }),
  read: (words, reader) => ({ who: reader.select(words) }),
  write: ({ who }: StopEffect) => selectorWordsOf(who),
  concerns: ['who'],
  lasts: 'restart',
  strike: ({ restartAfterUs }, node, nodes) => nodes.killNode(node, 'powerOff', restartAfterUs),
  endsLives: true,
  weaker: { plainer: (effect) => [...plainerStops(effect), asKill(effect)] },
  drawn: [{ name: 'powerOff', number: 2, begins: 'by observation too', draw: ({ who }) => ({ who }) }],
  liveRefusal: (_effect, world) =>
    world === 'memory' ? 'nodes of one process cannot lose their power one by one; say kill' : undefined,
  needsOwnProcess: true,
});

const asKill = (effect: StopEffect): StopEffect => ({ ...effect, kind: 'kill' });
