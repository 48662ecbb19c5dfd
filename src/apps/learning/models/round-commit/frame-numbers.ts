/**
 * Normalizes the sequence numbers of a leader's frames, so that the model checker sees fewer distinct states.
 *
 * A leader numbers its frames, and a follower's refusal repeats the number of the refused frame. After a refusal the
 * leader *goes back* to an earlier entry for that follower. From then on it ignores the refusals of older frames, which
 * are *outdated*. Nothing else depends on the numbers. In a normalized state, therefore, the leader's current number
 * and the number at which it last went back are both 1. A frame of its term that is in flight has the number 1, or 0
 * once it is outdated.
 *
 * A frame of an earlier term is refused under the number 2, which is never outdated. On a stream this is exact: such a
 * refusal arrives before the refusal of any frame of the later term, so the leader has not yet gone back. With
 * datagrams, the real protocol would ignore some of these refusals, depending on their old numbers. But ignoring a
 * refusal has the same effect as losing it, and any datagram may be lost.
 *
 * Real numbers also distinguish followers, because a leader numbers the frames in the order of its followers. After
 * normalization the followers are interchangeable.
 */
import type { NodeId } from '../../../../kernel/ids.ts';
import type { RoundCommitState } from '../../../../protocols/learning/round-commit/committee.ts';
import type { RoundCommitMessage } from '../../../../protocols/learning/round-commit/messages.ts';

const [outdatedNumber, currentNumber, earlierTermNumber] = [0, 1, 2] as const;

/** Normalizes the state of a leader. Other members are returned unchanged, because they only repeat numbers. */
export function withPlainNumbers(state: RoundCommitState): RoundCommitState {
  if (state.standing !== 'leader') return state;
  const followers = state.followers.map((follower) => ({ ...follower, repairSequence: currentNumber }));
  return { ...state, sequence: currentNumber, followers };
}

/** The followers for which a normalized leader went back while handling its latest input. */
export function steppedBackTo({ standing, followers }: RoundCommitState): readonly NodeId[] {
  if (standing !== 'leader') return [];
  return followers.filter(({ repairSequence }) => repairSequence > currentNumber).map(({ node }) => node);
}

/** Normalizes a message that was just sent. `heard` is the received message that it may answer. */
export function withPlainNumber(message: RoundCommitMessage, heard: RoundCommitMessage | null): RoundCommitMessage {
  if (message.kind === 'EntriesAppended' || message.kind === 'CheckpointSent') {
    return { ...message, sequence: currentNumber };
  }
  if (message.kind !== 'EntriesAnswered') return message;
  // The leader looks at the numbers of refusals only.
  if (message.accepted) return { ...message, sequence: currentNumber };
  const isOfEarlierTerm = heard !== null && 'term' in heard && heard.term < message.term;
  return isOfEarlierTerm ? { ...message, sequence: earlierTermNumber } : message;
}

/**
 * Marks a message as outdated. It is in flight between the leader of `term` and a follower for which the leader went
 * back.
 */
export function outdatedIn(message: RoundCommitMessage, term: number): RoundCommitMessage {
  const isFrame = message.kind === 'EntriesAppended' || message.kind === 'CheckpointSent';
  const isRefusal = message.kind === 'EntriesAnswered' && !message.accepted;
  if (!(isFrame || isRefusal) || message.term !== term || message.sequence !== currentNumber) return message;
  return { ...message, sequence: outdatedNumber };
}
