/** Links that lose, delay, hold, break, spoil, double or reorder frames, or carry less. */
import * as Schema from 'effect/Schema';
import { BitsPerSecond, DurationUs, Share, described } from '../../authoring/protocols/schemas/quantities.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { checkSpan, networkSpanUsMax } from '../bounds.ts';
import { defineFault, partsOf, type FaultReader, type FieldsOf } from '../define.ts';
import type { ChaosField, DrawnStrike } from '../drawn-kind.ts';
import type { LinkFault, Selection } from '../faults.ts';
import { selectorWordsOf } from '../selector-words.ts';

export interface LinkEffect {
  readonly kind: 'link';
  readonly from: Selection;
  readonly to: Selection;
  readonly link: LinkFault;
  /** Kinds of messages that it concerns; all by default. */
  readonly messages?: readonly string[];
  readonly forUs?: Micros;
}

const optional = Schema.optionalKey;

export const link = defineFault({
  name: 'link',
  schema: ({ who }) =>
    Schema.Struct({
      from: described(who, 'The senders.'),
      to: described(who, 'The receivers.'),
      messages: described(optional(Schema.Array(Schema.String)), 'The affected kinds of messages; all by default.'),
      loss: described(optional(Share), 'Probability of loss; the highest of the network and its faults applies.'),
      delay: described(optional(DurationUs), 'Additional one-way latency.'),
      hold: described(
        optional(Schema.Boolean),
        'Frames wait until the fault ends, and datagrams are dropped; the connection stays up.',
      ),
      break: described(optional(Share), 'Probability that a frame breaks its connection.'),
      tamper: described(optional(Share), 'Probability that a frame is altered above the secure channel.'),
      duplicate: described(optional(Share), 'Probability that a datagram arrives twice.'),
      corrupt: described(optional(Share), 'Probability that a datagram is corrupted.'),
      reorder: described(optional(Share), 'Probability that a datagram is delayed, so that later ones overtake it.'),
      bandwidth: described(optional(BitsPerSecond), 'Lowers the bandwidth to this rate.'),
    }).annotate({ description: 'Degrades the links from some nodes to others.' }),
  read: ({ from, to, messages, delay, bandwidth, ...chances }, reader) => {
    const harm: LinkFault = {
      ...chances,
      ...(delay === undefined ? {} : { delayUs: delay }),
      ...(bandwidth === undefined ? {} : { bandwidthBitsPerSecond: bandwidth }),
    };
    const ends = { from: reader.select(from, ['from'], 'from'), to: reader.select(to, ['to'], 'to') };
    checkHarm(harm, messages, reader);
    return { ...ends, link: harm, ...(messages === undefined ? {} : { messages }) };
  },
  write: ({ from, to, messages, link: { delayUs, bandwidthBitsPerSecond, ...chances } }: LinkEffect) => ({
    from: selectorWordsOf(from),
    to: selectorWordsOf(to),
    ...(messages === undefined ? {} : { messages }),
    ...chances,
    ...(delayUs === undefined ? {} : { delay: delayUs }),
    ...(bandwidthBitsPerSecond === undefined ? {} : { bandwidth: bandwidthBitsPerSecond }),
  }),
  concerns: ['from', 'to'],
  lasts: 'open',
  frames: ({ from, to, link: harm, messages }) => ({
    on: 'link',
    from,
    to,
    link: harm,
    ...(messages === undefined ? {} : { messages }),
  }),
  tell: ({ from, to }, words) => `link from ${words(from)} to ${words(to)}`,
  weaker: {
    plainer: (effect) => partsOf(effect.link).map((part) => ({ ...effect, link: part })),
    amounts: (effect) => {
      const { delayUs } = effect.link;
      if (delayUs === undefined) return [];
      return [{ size: delayUs, least: 1_000, put: (us) => ({ ...effect, link: { ...effect.link, delayUs: us } }) }];
    },
    ofOneMessage: (effect, messages) =>
      effect.messages?.length === 1
        ? []
        : (effect.messages ?? messages).map((kind) => ({ ...effect, messages: [kind] })),
    withoutChance: (effect) => {
      const certain = Object.entries(effect.link).filter(([key]) => !chanceKeys.has(key));
      if (certain.length === Object.keys(effect.link).length) return undefined;
      return certain.length === 0 ? null : { ...effect, link: Object.fromEntries(certain) };
    },
  },
  drawn: [{ name: 'link', number: 7, begins: 'by time', strikesLinks: true, draw: drawnLink }],
  liveRefusal: ({ link: { bandwidthBitsPerSecond, reorder } }) => {
    if (bandwidthBitsPerSecond !== undefined) return 'a live world cannot limit bandwidth';
    return reorder === undefined ? undefined : 'live frames go over connections, which keep their order';
  },
});

/** The keys that are probabilities. */
const chanceKeys: ReadonlySet<string> = new Set([
  'loss',
  'break',
  'tamper',
  'duplicate',
  'corrupt',
  'reorder',
] as const satisfies readonly (keyof LinkFault)[]);

/** Reports settings that have no effect, or that the transport of these messages does not allow. */
function checkHarm(harm: LinkFault, messages: readonly string[] | undefined, reader: FaultReader): void {
  const { report } = reader;
  if (Object.keys(harm).length === 0) report([], 'does nothing: expected loss, delay, hold, break, …');
  checkSpan(harm.delayUs, networkSpanUsMax, ['delay'], report);
  if (harm.bandwidthBitsPerSecond === 0) report(['bandwidth'], 'a bandwidth is more than 0');
  const transports = reader.transportsOf(messages, ['messages']);
  for (const key of ['duplicate', 'reorder', 'corrupt'] as const) {
    if (harm[key] !== undefined && !transports.has('datagram')) {
      report([key], 'cannot happen on a stream; these messages travel on streams only');
    }
  }
  if (harm.break !== undefined && !transports.has('stream')) {
    report(['break'], 'cannot happen to datagrams; these messages travel as datagrams only');
  }
}

/** Half of the bad links break no connection. */
const breakingChance = 0.5;

/** Senders and receivers: a struck role and any role, in either order. Empty if there is no link. */
function drawnEnds(name: string, field: ChaosField): readonly (readonly NodeId[])[] {
  const { draws, roles, nodesByRole } = field;
  const near = draws.pick(`${name} from`, roles).nodes;
  const linked = nodesByRole.filter((nodes) => nodes.some((node) => node !== near[0]));
  if (linked.length === 0) return [];
  const far = draws.pick(`${name} to`, linked);
  return draws.chance(`${name} outward`, 0.5) ? [near, far] : [far, near];
}

/** Makes links worse between two whole roles. */
function drawnLink({ name }: DrawnStrike, field: ChaosField): FieldsOf<LinkEffect> | undefined {
  const { draws, strength, transports } = field;
  const [from, to] = drawnEnds(name, field);
  if (from === undefined || to === undefined) return undefined;
  const share = (what: string, greatest: number): number =>
    Math.floor(draws.uniform(`${name} ${what}`) * greatest * 1_000) / 1_000;
  const loss = share('loss', strength.loss);
  const breaking =
    transports.has('stream') && draws.chance(`${name} breaks`, breakingChance) ? share('break', strength.break) : 0;
  const datagrams = transports.has('datagram') ? ['duplicate', 'reorder'] : [];
  const harm: LinkFault = {
    delayUs: draws.between(`${name} delay`, 0, strength.delay),
    ...(loss > 0 ? { loss } : {}),
    ...(breaking > 0 ? { break: breaking } : {}),
    ...Object.fromEntries(datagrams.map((key) => [key, share(key, strength.loss)])),
  };
  return { from: { kind: 'nodes', nodes: from }, to: { kind: 'nodes', nodes: to }, link: harm };
}
