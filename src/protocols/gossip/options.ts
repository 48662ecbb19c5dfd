/** What a scenario may set under `gossip`. Durations decode to microseconds, sizes to bytes, `off` to null. */
import * as Schema from 'effect/Schema';
import type { SectionDefinition } from '../../authoring/protocols/define.ts';
import { CountOrOff, DurationUsOrOff, SizeBytes, withDefault } from '../../authoring/protocols/schemas/quantities.ts';
import { notWith } from '../../authoring/protocols/sections/idle-keys.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { Micros } from '../../kernel/time.ts';
import { tellersMax, textBytesMax } from './messages.ts';

/** `config.gossip` of every gossiper. */
export interface GossipOptions {
  readonly tellers: number;
  readonly rumours: number;
  readonly tellEvery: Micros | null;
  readonly size: number;
  readonly neighbours: number;
  readonly fanOut: number | null;
  readonly ttl: number;
  readonly compareEvery: Micros | null;
}

const about = (text: string) => ({ description: text });
const count = (maximum: number) => Schema.Int.check(Schema.isBetween({ minimum: 1, maximum }));

export const gossipSection: SectionDefinition = {
  key: 'gossip',
  about: 'Rumours that gossipers tell each other.',
  schema: Schema.Struct({
    tellers: withDefault(count(tellersMax), 1).annotateKey(
      about('How many nodes tell rumours of their own: the first ones.'),
    ),
    rumours: withDefault(count(10_000), 10).annotateKey(about('How many rumours each of them tells.')),
    tellEvery: withDefault(DurationUsOrOff, '1s').annotateKey(about('How often it tells one.')),
    size: withDefault(SizeBytes.check(Schema.isBetween({ minimum: 1, maximum: textBytesMax })), '64 B').annotateKey(
      about(`How long a rumour is, up to ${textBytesMax} B.`),
    ),
    neighbours: withDefault(count(64), 12).annotateKey(about('How many others a node speaks to, drawn once a life.')),
    fanOut: withDefault(CountOrOff, 4).annotateKey(about('To how many neighbours a new rumour is passed on at once.')),
    ttl: withDefault(count(64), 8).annotateKey(about('Hops that a rumour may take by being passed on.')),
    compareEvery: withDefault(DurationUsOrOff, '1s').annotateKey(
      about('How often a node compares with a neighbour what they have heard.'),
    ),
  }),
  sizes: ['tellers', 'rumours'],
  idleKeys: [notWith('fanOut', null, ['ttl']), notWith('tellEvery', null, ['rumours', 'size'])],
};

/** The options of a node's configuration. */
export function gossipOptionsOf(config: ValueMap): GossipOptions {
  return config[gossipSection.key] as unknown as GossipOptions;
}
