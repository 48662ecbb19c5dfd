/**
 * Hostile load on a node. The simulator charges it to the node's link, mailbox and processor (simulator/faults/floods).
 */
import * as Schema from 'effect/Schema';
import type { Measure } from '../../authoring/protocols/define.ts';
import { described } from '../../authoring/protocols/schemas/quantities.ts';
import type { Micros } from '../../kernel/time.ts';
import { defineFault } from '../define.ts';
import type { Selection } from '../faults.ts';
import { selectorWordsOf } from '../selector-words.ts';

/** The first five come from strangers, the others from peers with a key in the roster. */
export const floodKinds = [
  'sybil',
  'eclipse',
  'slowloris',
  'replay',
  'dials',
  'wants',
  'grafts',
  'oversize',
  'duplicates',
  'forgeries',
] as const;
export type FloodKind = (typeof floodKinds)[number];

export type Flood = { readonly with: FloodKind; readonly perSecond: number; readonly sources: number };

export interface FloodEffect extends Flood {
  readonly kind: 'flood';
  readonly who: Selection;
  readonly forUs?: Micros;
}

export const honestService: Measure = {
  name: 'honest-service',
  kind: 'world-floods-ended',
  field: 'share',
  bounds: { min: 0, max: 1 },
  about:
    'Under a flood: the share of frames between honest peers and flooded nodes that are handled within 1 s, averaged over peers.',
};

const upTo = (maximum: number) => Schema.Int.check(Schema.isBetween({ minimum: 1, maximum }));

export const flood = defineFault({
  name: 'flood',
  schema: ({ who }) =>
    Schema.Struct({
      nodes: described(who, 'The flooded nodes.'),
      with: described(Schema.Literals(floodKinds), 'The kind of load.'),
      perSecond: described(upTo(100_000), 'Attempts a second at each node, of all sources together.'),
      sources: described(
        Schema.optionalKey(upTo(4_096)),
        'Addresses, each in a network of its own, or keys of the roster; 4 by default.',
      ),
    }).annotate({ description: 'Puts hostile load on nodes: connections of strangers, or frames of peers.' }),
  read: ({ nodes, sources = 4, ...load }, reader) => ({ who: reader.select(nodes, ['nodes']), ...load, sources }),
  write: (effect: FloodEffect) => ({
    nodes: selectorWordsOf(effect.who),
    with: effect.with,
    perSecond: effect.perSecond,
    sources: effect.sources,
  }),
  concerns: ['who'],
  lasts: 'open',
  sparesMates: true,
  strike: (effect, node, nodes, fault) =>
    nodes.flood?.(node, fault, { with: effect.with, perSecond: effect.perSecond, sources: effect.sources }) === true,
  relieve: (_effect, node, nodes, fault) => void nodes.flood?.(node, fault, null),
  tell: (effect, who) => `flood ${who(effect.who)} with ${effect.with}, ${effect.perSecond} a second`,
  weaker: {
    amounts: (effect) => [{ size: effect.perSecond, least: 1, put: (perSecond) => ({ ...effect, perSecond }) }],
  },
  liveRefusal: () => 'a live world makes no hostile load: run a flood in the simulator',
});
