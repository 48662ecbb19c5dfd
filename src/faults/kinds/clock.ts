/** Nodes whose clocks jump, or run at another rate. */
import * as Schema from 'effect/Schema';
import { Ppm, ShiftUs, described } from '../../authoring/protocols/schemas/quantities.ts';
import type { Micros } from '../../kernel/time.ts';
import { checkDrift } from '../bounds.ts';
import { defineFault, partsOf, type Amount } from '../define.ts';
import type { ClockFault, Selection } from '../faults.ts';
import { selectorWordsOf } from '../selector-words.ts';

export interface ClockEffect {
  readonly kind: 'clock';
  readonly who: Selection;
  readonly clock: ClockFault;
  readonly forUs?: Micros;
}

const optional = Schema.optionalKey;

export const clock = defineFault({
  name: 'clock',
  schema: ({ who }) =>
    Schema.Struct({
      nodes: described(who, 'The affected nodes.'),
      jump: described(optional(ShiftUs), 'Moves the wall clock once; a negative value moves it back.'),
      drift: described(optional(Ppm), 'Rate error while the fault lasts.'),
    }).annotate({ description: 'Makes clocks jump or drift.' }),
  read: ({ nodes, jump, drift }, reader) => {
    if (jump === undefined && drift === undefined) reader.report([], 'expected jump or drift');
    checkDrift(drift, ['drift'], reader.report);
    const turned = {
      ...(jump === undefined ? {} : { jumpUs: jump }),
      ...(drift === undefined ? {} : { driftPpm: drift }),
    };
    return { who: reader.select(nodes, ['nodes']), clock: turned };
  },
  write: ({ who, clock: { jumpUs, driftPpm } }: ClockEffect) => ({
    nodes: selectorWordsOf(who),
    ...(jumpUs === undefined ? {} : { jump: jumpUs }),
    ...(driftPpm === undefined ? {} : { drift: driftPpm }),
  }),
  concerns: ['who'],
  lasts: 'open',
  isOver: (effect) => effect.clock.driftPpm === undefined, // A jump happens at once: only a drift lasts.
  strike: ({ clock: { jumpUs = 0, driftPpm = 0 } }, node, nodes) => nodes.turnClock(node, jumpUs, driftPpm),
  relieve: ({ clock: { driftPpm = 0 } }, node, nodes) => void nodes.turnClock(node, 0, -driftPpm),
  weaker: {
    plainer: (effect) => [...withoutSpan(effect), ...partsOf(effect.clock).map((part) => ({ ...effect, clock: part }))],
    amounts: (effect) => [...nearerToNothing(effect, 'jumpUs'), ...nearerToNothing(effect, 'driftPpm')],
  },
  drawn: [
    {
      name: 'clock',
      number: 11,
      begins: 'by time',
      draw: ({ name, who }, { draws, strength }) => {
        const jumpUs = draws.between(`${name} jump`, -strength.jump, strength.jump);
        return { who, clock: { jumpUs, driftPpm: draws.between(`${name} drift`, -strength.drift, strength.drift) } };
      },
    },
  ],
  load: (effect) => effect.clock,
});

function withoutSpan({ kind, who, clock: turned, forUs }: ClockEffect): readonly ClockEffect[] {
  return forUs === undefined || turned.driftPpm !== undefined ? [] : [{ kind, who, clock: turned }];
}

/** A jump or drift of another size on the same side of zero. */
function nearerToNothing(effect: ClockEffect, key: keyof ClockFault): readonly Amount<ClockEffect>[] {
  const value = effect.clock[key];
  if (value === undefined) return [];
  const put = (size: number): ClockEffect => ({
    ...effect,
    clock: { ...effect.clock, [key]: value < 0 ? -size : size },
  });
  return [{ size: Math.ceil(Math.abs(value)), least: 1, put }];
}
