/**
 * Selects the messages that the network `echoes` (echoes.ts) omits to save states, and checks that omitting them is
 * sound.
 *
 * It omits refusals, and requests that can only ever be refused. A refusal reveals only a later term, which
 * incarnations have lost their memory, or that something must be sent again. In that network, a member can learn all of
 * this at any time anyway. A bug in the protocol could break this argument, so each omitted message is tried on every
 * state that its receiver reaches.
 */
import { assert } from '../../../../kernel/assert.ts';
import type { NodeId } from '../../../../kernel/ids.ts';
import type { RoundCommitState } from '../../../../protocols/learning/round-commit/committee.ts';
import type { RoundCommitMessage } from '../../../../protocols/learning/round-commit/messages.ts';
import type { CrashVector } from '../../../../protocols/raft/member.ts';
import { storedIndex } from '../../../../protocols/raft/rules.ts';
import type { NumberedReaction, Parts } from './parts.ts';

type TermMessage = Extract<RoundCommitMessage, { readonly term: number }>;

function isRefusal(message: RoundCommitMessage): boolean {
  return (
    (message.kind === 'VoteAnswered' && !message.granted) || (message.kind === 'EntriesAnswered' && !message.accepted)
  );
}

/** Whether a message from `from` can never teach a member anything that it could not learn at any time anyway. */
function teachesNothing({ term, votedFor }: RoundCommitState, from: NodeId, message: RoundCommitMessage): boolean {
  if (isRefusal(message)) return true;
  // Members ask for and report their standing in any term.
  if (message.kind === 'StandingRequested' || message.kind === 'StandingTold') return false;
  // Terms only grow, and no member votes twice in one term.
  const hasVotedForAnother =
    message.kind === 'VoteRequested' && message.term === term && votedFor !== null && votedFor !== from;
  return message.term < term || hasVotedForAnother;
}

export class LeftOut {
  readonly #parts: Parts;
  /**
   * For each member: the *seats* (numbered states) that it has reached, and the inputs of the messages that were left
   * out.
   */
  readonly #seats: readonly Set<number>[];
  readonly #inputs: readonly Set<number>[];
  /** Caches of `refusalIn` and `requestsTo`, because a message must be encoded to get its number. */
  readonly #refusals = new Map<string, number>();
  readonly #requests = new Map<number, readonly number[]>();

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#seats = parts.members.map(() => new Set());
    this.#inputs = parts.members.map(() => new Set());
  }

  /**
   * Whether a message to a member in this seat is left out. A message that is left out is tried on all seats of that
   * member.
   */
  has(seat: number, from: number, message: number): boolean {
    const { state } = this.#parts.seat(seat);
    if (!teachesNothing(state, this.#parts.members[from]!, this.#parts.message(message))) return false;
    const place = this.#parts.members.indexOf(state.self);
    const input = this.#parts.hearing(from, message);
    if (!this.#inputs[place]!.has(input)) {
      this.#inputs[place]!.add(input);
      for (const reachedSeat of this.#seats[place]!) this.#tryInput(reachedSeat, input);
    }
    return true;
  }

  /** Registers a seat that a member has reached, and tries all messages on it that were left out. */
  see(place: number, seat: number): void {
    if (this.#seats[place]!.has(seat)) return;
    this.#seats[place]!.add(seat);
    for (const input of this.#inputs[place]!) this.#tryInput(seat, input);
  }

  /** The number of a refusal that reports a term, and the incarnations that have lost their memory. */
  refusalIn(term: number, crashVector: CrashVector): number {
    const key = `${term} ${crashVector.join(' ')}`;
    let refusal = this.#refusals.get(key);
    if (refusal === undefined) {
      refusal = this.#parts.numberMessage({ kind: 'VoteAnswered', term, granted: false, crashVector });
      this.#refusals.set(key, refusal);
    }
    return refusal;
  }

  /**
   * The refusals by which a follower tells the leader in this seat that it lacks an entry, one for each entry that it
   * may lack.
   */
  requestsTo(seat: number): readonly number[] {
    let requests = this.#requests.get(seat);
    if (requests === undefined) this.#requests.set(seat, (requests = this.#numberRequestsTo(seat)));
    return requests;
  }

  #numberRequestsTo(seat: number): readonly number[] {
    const { state } = this.#parts.seat(seat);
    if (state.standing !== 'leader') return [];
    const { term, crashVector } = state;
    return Array.from({ length: storedIndex(state) }, (_, place) =>
      this.#parts.numberMessage({
        kind: 'EntriesAnswered',
        term,
        sequence: 1,
        accepted: false,
        index: place + 1,
        crashVector,
      }),
    );
  }

  /**
   * The reaction of a member that learns nothing from a message except a later term and incarnations that lost their
   * memory.
   */
  #expectedReaction(seat: number, from: number, message: TermMessage): Pick<NumberedReaction, 'seat' | 'recorded'> {
    const { term, crashVector } = this.#parts.seat(seat).state;
    const reportedVector = 'crashVector' in message ? message.crashVector : crashVector;
    const isNews = message.term > term || reportedVector.some((life, place) => life > crashVector[place]!);
    // A message from an earlier incarnation of its sender is ignored.
    if (!isNews || reportedVector[from]! < crashVector[from]!) return { seat, recorded: -1 };
    const learned = crashVector.map((life, place) => Math.max(life, reportedVector[place]!));
    return this.#parts.react(seat, this.#parts.hearing(from, this.refusalIn(Math.max(term, message.term), learned)));
  }

  /** Asserts that a message that is left out causes nothing beyond the expected reaction. */
  #tryInput(seat: number, input: number): void {
    const parts = this.#parts;
    const { from, message } = parts.heardBy(input);
    const { state } = parts.seat(seat);
    if (!('term' in message) || !teachesNothing(state, parts.members[from]!, message)) return;
    const reaction = parts.react(seat, input);
    const expected = this.#expectedReaction(seat, from, message);
    const repeated = this.requestsTo(expected.seat).flatMap(
      (request) => parts.react(expected.seat, parts.hearing(from, request)).sent,
    );
    const isAccountedFor = (sent: number) =>
      isRefusal(parts.message(sent)) || repeated.some((resent) => resent.message === sent);
    assert(
      reaction.seat === expected.seat &&
        reaction.recorded === expected.recorded &&
        reaction.sent.every((answer) => isAccountedFor(answer.message)),
      () =>
        `${state.self} in term ${state.term} makes more of ${message.kind} of term ${message.term} than can be left out`,
    );
  }
}
