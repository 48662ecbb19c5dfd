/** Nodes that stop, like a process that is killed: the machine closes their connections. */
import type { Micros } from '../../kernel/time.ts';
import { defineFault, type BasicEffect } from '../define.ts';
import type { StrikeDraws } from '../drawn-kind.ts';
import type { Selection } from '../faults.ts';
import { selectorWordsOf } from '../selector-words.ts';

/** The effect of both kinds that stop nodes. */
export interface StopEffect {
  readonly kind: 'kill' | 'powerOff';
  readonly who: Selection;
  readonly restartAfterUs?: Micros;
  /**
   * The fault waits until its program reaches this point of its file calls, counted from 1
   * (programs/machine/files/kill-points). `restartAfterUs` counts from then.
   */
  readonly inWrite?: number;
  /** With `inWrite`: the longest wait, after which the node is stopped wherever it is. */
  readonly forUs?: Micros;
}

const earlierPointsMax = 8;
const killPointBounds = [4, 4, 8, 8, 16, 64];

export const kill = defineFault({
  name: 'kill',
  schema: ({ who }) => who.annotate({ description: 'Stops nodes; their peers learn it one latency later.' }),
  read: (words, reader) => ({ who: reader.select(words) }),
  write: ({ who }: StopEffect) => selectorWordsOf(who),
  concerns: ['who'],
  lasts: 'restart',
  strike: ({ restartAfterUs }, node, nodes) => nodes.killNode(node, 'kill', restartAfterUs),
  endsLives: true,
  weaker: { plainer: plainerStops },
  drawn: [{ name: 'kill', number: 1, begins: 'by observation too', draw: ({ who }) => ({ who }) }],
});

/** What the shrinker tries instead of a stop: no wait for a write, or one of the first kill points. */
export function plainerStops(effect: StopEffect): readonly StopEffect[] {
  if (!waitsForWrite(effect)) return [];

  const earlierCount = Math.min(effect.inWrite - 1, earlierPointsMax);
  const earlier = Array.from({ length: earlierCount }, (_, index) => ({ ...effect, inWrite: index + 1 }));
  return [withoutWait(effect), ...earlier];
}

/** Whether an effect stops a program inside a file call. */
export function waitsForWrite(effect: BasicEffect): effect is StopEffect & { readonly inWrite: number } {
  return isStop(effect.kind) && 'inWrite' in effect;
}

/** Whether a kind of fault is `kill` or `powerOff`. */
export const isStop = (kind: string): boolean => kind === 'kill' || kind === 'powerOff';

/** The effect that stops the same nodes at once. */
export const withoutWait = ({ inWrite: _point, forUs: _waitUs, ...others }: StopEffect): StopEffect => others;

/** Draws an `inWrite`. Low ones are likelier, since a program may write rarely. */
export function drawKillPoint(draws: Pick<StrikeDraws, 'between' | 'pick'>, name: string): number {
  return draws.between(`${name} point`, 1, draws.pick(`${name} points`, killPointBounds));
}
