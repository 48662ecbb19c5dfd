/** Devices that are plugged in or unplugged, put into the heat, or moved to a metered link. */
import * as Schema from 'effect/Schema';
import { described } from '../../authoring/protocols/schemas/quantities.ts';
import type { Micros } from '../../kernel/time.ts';
import { defineFault, partsOf } from '../define.ts';
import { Celsius, type DeviceFault } from '../device-model.ts';
import type { Selection } from '../faults.ts';
import { selectorWordsOf } from '../selector-words.ts';

export interface SurroundingsEffect {
  readonly kind: 'surroundings';
  readonly who: Selection;
  readonly device: DeviceFault;
  readonly forUs?: Micros;
}

export const surroundings = defineFault({
  name: 'surroundings',
  schema: ({ who }) =>
    Schema.Struct({
      nodes: described(who, 'The affected nodes, which have an entry under `devices`.'),
      plugged: described(Schema.optionalKey(Schema.Boolean), 'Whether they have mains power.'),
      metered: described(Schema.optionalKey(Schema.Boolean), 'Whether their link is metered.'),
      ambient: described(Schema.optionalKey(Celsius), 'Degrees Celsius around them.'),
    }).annotate({ description: 'Plugs devices in or unplugs them, heats them, or meters their link.' }),
  read: ({ nodes, ...device }, reader) => {
    if (Object.keys(device).length === 0) reader.report([], 'does nothing: set plugged, metered or ambient');
    return { who: reader.select(nodes, ['nodes']), device };
  },
  write: ({ who, device }: SurroundingsEffect) => ({ nodes: selectorWordsOf(who), ...device }),
  concerns: ['who'],
  lasts: 'open',
  strike: ({ device }, node, nodes, fault) => nodes.faultDevice?.(node, fault, device) === true,
  relieve: (_effect, node, nodes, fault) => void nodes.faultDevice?.(node, fault, null),
  tell: ({ who }, words) => `change the surroundings of ${words(who)}`,
  weaker: { plainer: (effect) => partsOf(effect.device).map((device) => ({ ...effect, device })) },
  liveRefusal: () => 'live nodes read their real device',
});
