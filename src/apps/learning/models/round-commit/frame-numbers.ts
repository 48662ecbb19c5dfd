/**
 * The numbers of a leader's frames, reduced to what they are compared for.
 *
 * A leader numbers its frames, and a follower that refuses one says its number, so that the leader can
 * tell refusals of frames from before it last went back (outdated ones, which it ignores) from others.
 * Nothing else depends on these numbers. So the leader of a state is always at number 1 and went back
 * at number 1; a frame of its term that is on its way has number 1 and, once it is outdated, 0.
 *
 * A frame of an earlier term is refused under number 2, which is never outdated. On a stream that is
 * exact: such a refusal arrives before that of any frame of the later term, before which no leader
 * goes back. Of datagrams the protocol would ignore some of these refusals by the accident of their
 * old numbers; to ignore one is to never receive it, which every datagram may meet.
 *
 * Without names in these numbers (a leader numbers the frame to its first follower before that to its
 * second) followers can trade places.
 */
import type { NodeId } from '../../../../kernel/ids.ts';
import type { RoundCommitState } from '../../../../protocols/learning/round-commit/committee.ts';
import type { RoundCommitMessage } from '../../../../protocols/learning/round-commit/messages.ts';

const [outdatedNumber, currentNumber, earlierTermNumber] = [0, 1, 2] as const;

/** A leader in this form; other members as they are, since they only repeat numbers. */
export function withPlainNumbers(state: RoundCommitState): RoundCommitState {
  if (state.standing !== 'leader') return state;
  const followers = state.followers.map((follower) => ({ ...follower, repairSequence: currentNumber }));
  return { ...state, sequence: currentNumber, followers };
}

/** To whom a leader in this form went back by its latest input. */
export function steppedBackTo({ standing, followers }: RoundCommitState): readonly NodeId[] {
  if (standing !== 'leader') return [];
  return followers.filter(({ repairSequence }) => repairSequence > currentNumber).map(({ node }) => node);
}

/** A message that was just sent, in this form; `heard` is the message that it may be an answer to. */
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

/** A message on its way between a leader of `term` and the follower to whom it went back. */
export function outdatedIn(message: RoundCommitMessage, term: number): RoundCommitMessage {
  const isFrame = message.kind === 'EntriesAppended' || message.kind === 'CheckpointSent';
  const isRefusal = message.kind === 'EntriesAnswered' && !message.accepted;
  if (!(isFrame || isRefusal) || message.term !== term || message.sequence !== currentNumber) return message;
  return { ...message, sequence: outdatedNumber };
}
