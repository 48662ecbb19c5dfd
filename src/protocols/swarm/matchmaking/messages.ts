/**
 * Messages by which peers form a group. A step without faults costs each follower one `GroupAsked` and one
 * `GroupFormed`.
 */
import * as Schema from 'effect/Schema';
import {
  between,
  CountSchema,
  defineMessage,
  listOf,
  NodeIdSchema,
  numberBetween,
  type MessageIn,
  type Writable,
} from '../../../authoring/protocols/message-definitions.ts';
import { spendingFields } from '../../learning/private-training/spending.ts';

/** The most peers that know each other, and the most members of one group. Both lists fit into one frame. */
export const peersMax = 256;
export const groupSizeMax = 64;

const text = (lengthMax: number) => Schema.String.check(Schema.isMaxLength(lengthMax));
const Amount = numberBetween(0, 1e18);
const Peers = listOf(NodeIdSchema, peersMax);

/** What a member tells its group. Matchmaking reads only `digest`. */
export type Profile = Schema.Struct.Type<typeof profile>;
const profile = {
  bitsPerSecond: Amount,
  /** Measured speed, in any unit that all peers share; 0 where it is unknown. */
  speed: Amount,
  samples: CountSchema,
  /** In a private training: the most noisy steps that the member knows any site to have paid for. */
  ...spendingFields,
  /** At sites: what its update weighs in the mean. */
  weight: Schema.optionalKey(between(0, 1e12)),
  /** Names the member's state, in at most 64 characters. Only peers with the same step and digest form a group. */
  digest: text(64),
};

const MemberSchema = Schema.Struct({ ...profile, peer: NodeIdSchema });

export type Group = typeof GroupSchema.Type;
const GroupSchema = Schema.Struct({
  /** Unique among all groups, also across restarts. */
  id: text(100),
  step: CountSchema,
  /** The same list at every member, in the order of `MatchmakingSetup.peers`. */
  members: listOf(MemberSchema, groupSizeMax),
  /**
   * Peers that asked with an earlier step or another digest. They need the state after this step, and the next group
   * waits for them.
   */
  behind: Peers,
});

const ticket = text(40);
const exact = { exact: true };

/**
 * `ticket` names one search of the sender. `silent` lists the leaders that did not answer it, and `again` asks for a
 * sign of life.
 */
export type GroupAsked = Writable<typeof groupAsked.Type>;
const groupAsked = defineMessage(
  'GroupAsked',
  { ticket, step: CountSchema, profile: Schema.Struct(profile), silent: Peers, again: Schema.Boolean },
  ['ticket'],
  exact,
);

export type GroupWithdrawn = Writable<typeof groupWithdrawn.Type>;
const groupWithdrawn = defineMessage('GroupWithdrawn', { ticket }, ['ticket']);

/** The leader is alive, and holds the request. */
export type GroupPending = Writable<typeof groupPending.Type>;
const groupPending = defineMessage('GroupPending', { ticket }, ['ticket']);

/** The sender does not hold the request: `leader`, which precedes it, is to be asked. */
export type GroupRedirected = Writable<typeof groupRedirected.Type>;
const groupRedirected = defineMessage('GroupRedirected', { ticket, leader: NodeIdSchema }, ['ticket']);

/** `others` are the peers that the next step expects beside those that the group names. */
export type GroupFormed = Writable<typeof groupFormed.Type>;
const groupFormed = defineMessage('GroupFormed', { ticket, group: GroupSchema, others: Peers }, ['ticket'], exact);

export type GroupRefused = Writable<typeof groupRefused.Type>;
const groupRefused = defineMessage(
  'GroupRefused',
  {
    ticket,
    reason: Schema.Literals(['tooFew', 'full', 'behind']),
    /** With `behind`, the step at which the peer is expected; otherwise the step that it asked for. */
    step: CountSchema,
    /** With `behind`, the peers that are ahead; otherwise those that were ready for the step. */
    ready: Peers,
    /** Expected peers that did not ask. */
    missing: Peers,
  },
  ['ticket'],
);

/** The sender leads, and has missed the receiver. */
export type GroupOffered = Writable<typeof groupOffered.Type>;
const groupOffered = defineMessage('GroupOffered', {});

export const matchmakingMessages = [
  groupAsked,
  groupWithdrawn,
  groupPending,
  groupRedirected,
  groupFormed,
  groupRefused,
  groupOffered,
];
export type MatchmakingMessage = Writable<MessageIn<typeof matchmakingMessages>>;
