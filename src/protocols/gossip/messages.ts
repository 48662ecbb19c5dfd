/**
 * Messages of gossip: rumours on their way, and which rumours a node has heard.
 *
 * A rumour is identified by its teller (the originating node) and that node's sequence number, from 1. Every message
 * fits into one datagram of the usual 1,200 bytes: that is what bounds tellers, texts and how many rumours are repeated
 * at once.
 */
import * as Schema from 'effect/Schema';
import type { NodeId } from '../../kernel/ids.ts';
import { CountSchema, defineMessage, NodeIdSchema } from '../define.ts';

/** The maximum number of tellers, chosen so that the counts of all fit into one datagram. */
export const tellersMax = 16;
/** Bytes of one rumour, all of them ASCII. */
export const textBytesMax = 256;
/** Limits per frame: the number of texts, and their total bytes unless there is only one. */
export const textsPerFrameMax = 16;
export const textBytesPerFrameMax = 768;

/** A new rumour, passed on at once. `hopsLeft` says how often it may be passed on from there. */
export type RumourPassed = { kind: 'RumourPassed'; teller: NodeId; number: number; hopsLeft: number; text: string };
/** How many rumours of a teller the sender has heard: the first ones, without gaps. */
export type HeardCount = { readonly teller: NodeId; readonly count: number };
/**
 * What the sender has heard; a receiver that has heard more repeats it. Where `back` is not set,
 * the receiver answers with a comparison of its own.
 */
export type HeardCompared = { kind: 'HeardCompared'; heard: readonly HeardCount[]; back: boolean };
/** Rumours that the receiver had not heard when it compared: number `first` and those after it. */
export type RumoursRepeated = { kind: 'RumoursRepeated'; teller: NodeId; first: number; texts: readonly string[] };

export type GossipMessage = RumourPassed | HeardCompared | RumoursRepeated;

const TextSchema = Schema.String.check(Schema.isPattern(/^[ -~]{1,256}$/u));

export const gossipMessages = [
  defineMessage(
    'RumourPassed',
    { teller: NodeIdSchema, number: CountSchema, hopsLeft: CountSchema, text: TextSchema },
    ['teller', 'number'],
  ),
  defineMessage('HeardCompared', {
    heard: Schema.Array(Schema.Struct({ teller: NodeIdSchema, count: CountSchema })).check(
      Schema.isMaxLength(tellersMax),
    ),
    back: Schema.Boolean,
  }),
  defineMessage(
    'RumoursRepeated',
    {
      teller: NodeIdSchema,
      first: CountSchema,
      texts: Schema.Array(TextSchema).check(Schema.isMaxLength(textsPerFrameMax)),
    },
    ['teller', 'first'],
  ),
];
