/**
 * How a leader changes the members, one at a time (dissertation §4.1), until they are the desired members.
 *
 * Majorities of two configurations that differ by one member intersect. So a leader appends a configuration only once
 * the previous configuration is committed. It also waits until it has committed an entry of its own term, or two
 * leaders could each change the same configuration in different ways (D. Ongaro, "bug in single-server membership
 * changes", raft-dev, 2015).
 *
 * A new node is a *learner* until it has caught up (§4.2.1). Unlike in the dissertation, the log names the learners,
 * because a member that lost its state must know who may have become a member since (returning.ts).
 *
 * A removed member is not told. It cannot disrupt the committee (§4.2.3), since it gets no pre-votes.
 */
import { assert } from '../../kernel/assert.ts';
import { inIdOrder, type NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { isEligible, latestConfiguration, membershipOf, quorumAmong } from './configurations.ts';
import { answeringFollowers, appendEntry } from './leading.ts';
import type { Configuration, RaftOptions, RaftState, DesiredMembership } from './member.ts';
import { membersMax } from './messages.ts';
import { termAt } from './rules.ts';
import { change, type RaftStep } from './step.ts';
import { resign } from './terms.ts';

/**
 * A node has caught up if it lacks at most this many committed entries. In a busy log some entries are always under
 * way.
 */
const lagEntriesMax = 2;

/** Notes who the members should be. A wish is not saved: give it to every node, in each incarnation. */
export function wishMembers(step: RaftStep, { version, members }: DesiredMembership): void {
  const membership = membershipOf(step.state);
  if (version <= (membership.wish?.version ?? 0)) return;
  change(step, { membership: { ...membership, wish: { version, members: inIdOrder(members) } } });
}

export function hasUncommittedChange({ log, commitIndex }: RaftState): boolean {
  return log.some(({ index, configuration }) => index > commitIndex && configuration !== undefined);
}

export const hasCommittedInTerm = (state: RaftState): boolean => termAt(state, state.commitIndex) === state.term;

/** Appends a configuration with at most one member more or less, if this node leads and that is safe now. */
export function proposeConfiguration(step: RaftStep, configuration: Configuration): void {
  const { state } = step;
  if (state.standing !== 'leader' || hasUncommittedChange(state) || !hasCommittedInTerm(state)) return;
  assert(changedMembers(state.members, configuration.members).length <= 1, 'members change one at a time');
  appendEntry(step, { ...step.contents.nothing, configuration });
}

const without = (nodes: readonly NodeId[], excludedNodes: readonly NodeId[]): readonly NodeId[] =>
  nodes.filter((node) => !excludedNodes.includes(node));

/** The nodes that only one of two lists has. */
export function changedMembers(before: readonly NodeId[], after: readonly NodeId[]): readonly NodeId[] {
  return [...without(before, after), ...without(after, before)];
}

/** At a heartbeat, a leader takes the next step towards the wish, or resigns if its removal is committed (§4.2.2). */
export function changeMembers(step: RaftStep, options: RaftOptions, nowUs: Micros): void {
  const { state } = step;
  if (state.membership === undefined || state.standing !== 'leader') return;
  if (!isEligible(state)) return resign(step, 'removed');
  const { wish } = state.membership;
  const currentConfiguration = latestConfiguration(state);
  // An earlier leader may have followed a newer wish, which this leader must not undo.
  if (wish === null || wish.version < currentConfiguration.version) return;
  const caughtUp = answeringFollowers(state, options, nowUs)
    .filter(({ matchIndex }) => matchIndex > 0 && matchIndex >= state.commitIndex - lagEntriesMax)
    .map(({ node }) => node);
  const members = nextMembers(state, wish.members, caughtUp);
  const learners = without(wish.members, members).slice(0, membersMax);
  if (members === state.members && changedMembers(currentConfiguration.learners, learners).length === 0) return;
  proposeConfiguration(step, { members, learners, version: wish.version });
}

/**
 * The members after the next step, which must leave a quorum that has caught up. Removals come first, because a lost
 * member only raises the quorum. The leader is removed last, which saves an election in between.
 */
function nextMembers(
  state: RaftState,
  desiredMembers: readonly NodeId[],
  caughtUp: readonly NodeId[],
): readonly NodeId[] {
  const { self, members } = state;
  const missingMembers = without(desiredMembers, members);
  // A sole member could not recover from the loss of its disk, so two members wait for a third before either leaves.
  const leavingMembers =
    members.length === 2 && missingMembers.length > 0 ? [] : without(members, [...desiredMembers, self]);
  const removals = leavingMembers.map((node) => without(members, [node]));
  const additions = missingMembers
    .filter((node) => caughtUp.includes(node))
    .map((node) => inIdOrder([...members, node]));
  const ownRemoval = desiredMembers.includes(self) || missingMembers.length > 0 ? [] : [without(members, [self])];
  const canDecide = (candidateMembers: readonly NodeId[]): boolean => {
    const readyMembers = candidateMembers.filter((node) => node === self || caughtUp.includes(node));
    return (
      candidateMembers.length > 0 &&
      candidateMembers.length <= membersMax &&
      readyMembers.length >= quorumAmong(state, candidateMembers)
    );
  };
  return [...removals, ...additions, ...ownRemoval].find(canDecide) ?? members;
}
