/**
 * Who the members are (dissertation §4.1).
 *
 * A log begins with its *founders*, whom every node must be told alike. An entry or a checkpoint may hold another
 * configuration. A node uses the latest one that it has accepted, committed or not, and falls back to the one before if
 * that entry is replaced. changing-members.ts says when a leader appends one.
 *
 * The states, messages and records of a log whose members never change have none of these fields.
 */
import { inIdOrder, parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { unheardFollower, type Configuration, type Membership, type RaftState } from './member.ts';
import { majorityOf, storedIndex, verifiedIndex } from './rules.ts';
import { change, type RaftStep } from './step.ts';

/** Until a state has a membership, its members are the founders. */
export function membershipOf({ membership, members, quorum }: RaftState): Membership {
  return membership ?? { founders: members, beyondMajority: quorum - majorityOf(members.length), wish: null };
}

export const foundersOf = ({ membership, members }: RaftState): readonly NodeId[] => membership?.founders ?? members;

export function firstConfiguration(state: RaftState): Configuration {
  return { members: foundersOf(state), learners: [], version: 0 };
}

/** The configuration of the log up to `index`; undefined if that is still the first one. */
export function changedConfigurationAt(state: RaftState, index: number): Configuration | undefined {
  const entry = state.log.findLast((held) => held.index <= index && held.configuration !== undefined);
  return (entry ?? state.checkpoint).configuration;
}

export function configurationAt(state: RaftState, index: number): Configuration {
  return changedConfigurationAt(state, index) ?? firstConfiguration(state);
}

/** The configuration that a node uses. */
export const latestConfiguration = (state: RaftState): Configuration => configurationAt(state, verifiedIndex(state));

/** A value with a configuration, if there is one: canonical bytes have no `undefined`. */
export function withConfiguration<Fields extends object>(
  fields: Fields,
  configuration: Configuration | undefined,
): Fields {
  return configuration === undefined ? fields : { ...fields, configuration };
}

export const nodesOf = ({ members, learners }: Configuration): readonly NodeId[] => [...members, ...learners];

/** How many of these members decide. */
export function quorumAmong(state: RaftState, { length }: readonly NodeId[]): number {
  return Math.min(length, majorityOf(length) + membershipOf(state).beyondMajority);
}

/** Whether these distinct nodes include a quorum. Learners and removed members do not count, not even a leader. */
export function isQuorum({ members, quorum }: RaftState, nodes: readonly NodeId[]): boolean {
  return nodes.filter((node) => members.includes(node)).length >= quorum;
}

/**
 * Whether this node may be needed as leader. Until its removal is committed, a removed member may have the only log
 * that can win an election (dissertation §4.2.2).
 */
export function isEligible(state: RaftState): boolean {
  const { self, members, commitIndex } = state;
  return members.includes(self) || configurationAt(state, commitIndex).members.includes(self);
}

/**
 * Whether a node's messages are taken. Where members change, a log that lags may not name the leader or a candidate
 * yet (dissertation §4.1), so every node of this role is heard.
 */
export function isPeer({ self, members, membership }: RaftState, node: NodeId): boolean {
  if (members.includes(node)) return true;
  return membership !== undefined && parseNodeId(node)?.role === parseNodeId(self)?.role;
}

/** What an observation says of the members: their number and, where they may change, their ids. */
export function observedMembers({ members, membership }: RaftState): { members: number; voters?: readonly NodeId[] } {
  return membership === undefined ? { members: members.length } : { members: members.length, voters: members };
}

/** Takes members, quorum and followers from the log. Call it when the log may have gained or lost a configuration. */
export function followConfiguration(step: RaftStep): void {
  const { state } = step;
  const configuration = latestConfiguration(state);
  const { members } = configuration;
  if (state.membership === undefined && members === state.members && configuration.version === 0) return;
  // A leader first offers the end of its log, so that it sends no checkpoint to a node that is not running.
  const nextIndex = state.standing === 'leader' ? storedIndex(state) + 1 : 1;
  const followers = inIdOrder(nodesOf(configuration))
    .filter((node) => node !== state.self)
    .map((node) => state.followers.find((known) => known.node === node) ?? { ...unheardFollower(node), nextIndex });
  change(step, { membership: membershipOf(state), members, quorum: quorumAmong(state, members), followers });
}
