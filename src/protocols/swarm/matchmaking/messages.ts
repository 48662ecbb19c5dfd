/**
 * Messages by which peers form a group. A step without faults costs each follower one `GroupAsked` and one
 * `GroupFormed`.
 */
import * as Schema from 'effect/Schema';
import type { NodeId } from '../../../kernel/ids.ts';
import { CountSchema, defineMessage, listOf, NodeIdSchema } from '../../define.ts';

/** The most peers that know each other, and the most members of one group. Both lists fit into one frame. */
export const peersMax = 256;
export const groupSizeMax = 64;

/** What a member tells its group. Matchmaking reads only `digest`. */
export type Profile = {
  readonly bitsPerSecond: number;
  /** Measured speed, in any unit that all peers share; 0 where it is unknown. */
  readonly speed: number;
  readonly samples: number;
  /** Names the member's state, in at most 64 characters. Only peers with the same step and digest form a group. */
  readonly digest: string;
};

export type Member = Profile & { readonly peer: NodeId };

export type Group = {
  /** Unique among all groups, also across restarts. */
  readonly id: string;
  readonly step: number;
  /** The same list at every member, in the order of `MatchmakingSetup.peers`. */
  readonly members: readonly Member[];
  /**
   * Peers that asked with an earlier step or another digest. They need the state after this step, and the next group
   * waits for them.
   */
  readonly behind: readonly NodeId[];
};

/**
 * `ticket` names one search of the sender. `silent` lists the leaders that did not answer it, and `again` asks for a
 * sign of life.
 */
export type GroupAsked = {
  kind: 'GroupAsked';
  ticket: string;
  step: number;
  profile: Profile;
  silent: readonly NodeId[];
  again: boolean;
};
export type GroupWithdrawn = { kind: 'GroupWithdrawn'; ticket: string };
/** The leader is alive, and holds the request. */
export type GroupPending = { kind: 'GroupPending'; ticket: string };
/** The sender does not hold the request: `leader`, which precedes it, is to be asked. */
export type GroupRedirected = { kind: 'GroupRedirected'; ticket: string; leader: NodeId };
/** `others` are the peers that the next step expects beside those that the group names. */
export type GroupFormed = { kind: 'GroupFormed'; ticket: string; group: Group; others: readonly NodeId[] };
export type GroupRefused = {
  kind: 'GroupRefused';
  ticket: string;
  reason: 'tooFew' | 'full' | 'behind';
  /** With `behind`, the step at which the peer is expected; otherwise the step that it asked for. */
  step: number;
  /** With `behind`, the peers that are ahead; otherwise those that were ready for the step. */
  ready: readonly NodeId[];
  /** Expected peers that did not ask. */
  missing: readonly NodeId[];
};
/** The sender leads, and has missed the receiver. */
export type GroupOffered = { kind: 'GroupOffered' };

export type MatchmakingMessage =
  | GroupAsked
  | GroupWithdrawn
  | GroupPending
  | GroupRedirected
  | GroupFormed
  | GroupRefused
  | GroupOffered;

const text = (lengthMax: number) => Schema.String.check(Schema.isMaxLength(lengthMax));
const Amount = Schema.Finite.check(Schema.isBetween({ minimum: 0, maximum: 1e18 }));
const Peers = listOf(NodeIdSchema, peersMax);
const profile = { bitsPerSecond: Amount, speed: Amount, samples: CountSchema, digest: text(64) };
const members = listOf(Schema.Struct({ ...profile, peer: NodeIdSchema }), groupSizeMax);
const ticket = text(40);
const exact = { exact: true };

export const matchmakingMessages = [
  defineMessage(
    'GroupAsked',
    { ticket, step: CountSchema, profile: Schema.Struct(profile), silent: Peers, again: Schema.Boolean },
    ['ticket'],
    exact,
  ),
  defineMessage('GroupWithdrawn', { ticket }, ['ticket']),
  defineMessage('GroupPending', { ticket }, ['ticket']),
  defineMessage('GroupRedirected', { ticket, leader: NodeIdSchema }, ['ticket']),
  defineMessage(
    'GroupFormed',
    { ticket, group: Schema.Struct({ id: text(100), step: CountSchema, members, behind: Peers }), others: Peers },
    ['ticket'],
    exact,
  ),
  defineMessage(
    'GroupRefused',
    { ticket, reason: Schema.Literals(['tooFew', 'full', 'behind']), step: CountSchema, ready: Peers, missing: Peers },
    ['ticket'],
  ),
  defineMessage('GroupOffered', {}),
];
