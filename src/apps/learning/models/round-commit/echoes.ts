/**
 * The network `echoes`: a message that was sent once may be delivered at any time, any number of times, or never.
 *
 * The messages in flight are then all messages that were ever sent, as in the TLA+ specifications of Raft (D. Ongaro)
 * and Paxos (L. Lamport). Members reach every state that they can reach over datagrams that are late, lost or cut off,
 * and hardly any further states. States do not differ by whether a message was already delivered, and an answer that
 * does not change its sender counts as sent at once.
 *
 * Two further events may happen at any moment. In a run, heartbeats and pre-votes cause them, and the other networks
 * omit or count them. First, a member is refused something, and so learns of a later term or of members that lost their
 * memory. Second, a leader learns that a follower lacks some entries, and sends them again. With these events, refusals
 * and requests that can only be refused are superfluous (left-out.ts).
 *
 * All this relies on terms that never decrease, which every step checks. So disks must keep what they have
 * acknowledged, and no property has to remember elections of terms that all members have left.
 */
import { assert } from '../../../../kernel/assert.ts';
import type { CrashVector } from '../../../../protocols/raft/member.ts';
import type { Committee, State } from './committee.ts';
import { LeftOut } from './left-out.ts';
import { PairTable } from './numbering.ts';
import type { NumberedReaction, Parts } from './parts.ts';

export class Echoes {
  readonly leftOut: LeftOut;
  readonly #parts: Parts;
  /**
   * A cache of the answers that a member's state gives to a channel's messages without changing, as indices into
   * `#answers`.
   */
  readonly #answersTo = new PairTable();
  readonly #answers: (readonly NumberedReaction[])[] = [];

  constructor(parts: Parts) {
    this.#parts = parts;
    this.leftOut = new LeftOut(parts);
  }

  /**
   * The refusals that a member may receive at any time. They report a later term, or that other members have lost their
   * memory, as far as any member knows of that.
   */
  newsTo(
    to: number,
    state: State,
    committee: Committee,
  ): readonly { readonly from: number; readonly message: number }[] {
    const states = committee.members.map((_, place) => committee.seatAt(state, place).state);
    const { term, crashVector } = states[to]!;
    const terms = range(term, Math.max(...states.map((member) => member.term)));
    const vectors = crashVector.reduce<readonly CrashVector[]>(
      (prefixes, life, place) => {
        const lives =
          place === to ? [life] : range(life, Math.max(...states.map((member) => member.crashVector[place]!)));
        return prefixes.flatMap((vector) => lives.map((laterLife) => [...vector, laterLife]));
      },
      [[]],
    );
    const from = (to + 1) % states.length;
    const news = terms.flatMap((heardTerm) =>
      vectors.map((vector) => ({ from, message: this.leftOut.refusalIn(heardTerm, vector) })),
    );
    return news.filter(({ message }) => !this.isIdle(state, to, this.#parts.hearing(from, message)));
  }

  /**
   * Whether an input neither changes the member's state nor records anything new. Its answers already count as sent.
   */
  isIdle(state: State, member: number, input: number): boolean {
    const { seat, recorded } = this.#parts.react(state[member]!, input);
    return seat === state[member] && this.#parts.memories.knows(state.at(-2)!, recorded);
  }

  /** Completes the state `after` in place. It resulted from a step in `before`, which is null for an initial state. */
  complete(after: number[], before: State | null, committee: Committee): void {
    const terms = termsOf(after, committee);
    const earlierTerms = before === null ? terms : termsOf(before, committee);
    assert(
      terms.every((term, place) => term >= earlierTerms[place]!),
      'a member went back to an earlier term',
    );
    for (const place of committee.members.keys()) this.leftOut.see(place, after[place]!);
    this.#addAllAnswers(after, before, committee);
    after[committee.width - 2] = this.#parts.memories.electionsSince(after.at(-2)!, Math.min(...terms));
  }

  /**
   * Adds every answer that members can send without changing their state, until no new answer arises. It skips the
   * channels whose content and receiver are as they were in `before`.
   */
  #addAllAnswers(after: number[], before: State | null, committee: Committee): void {
    const handled = before !== null && after.at(-2) === before.at(-2) ? before.slice() : [];
    for (let isNew = true; isNew;) {
      isNew = false;
      for (const { from, to, at } of committee.channels) {
        if (handled[at] === after[at] && handled[to] === after[to]) continue;
        handled[at] = after[at]!;
        isNew = true;
        this.#addAnswers(after, from, to, committee);
      }
      for (const place of committee.members.keys()) handled[place] = after[place]!;
    }
  }

  #addAnswers(after: number[], from: number, to: number, committee: Committee): void {
    const parts = this.#parts;
    const outlives = committee.left(after, 'crashes') > 0;
    for (const { sent, recorded } of this.#answersOf(after[to]!, after[committee.channelAt(from, to)]!, from)) {
      if (!parts.memories.knows(after.at(-2)!, recorded)) continue;
      for (const answer of sent) {
        const at = committee.channelAt(to, answer.to);
        after[at] = parts.withoutSpent(parts.appended(after[at]!, answer.message), to, after[answer.to]!, outlives);
      }
    }
  }

  #answersOf(seat: number, channel: number, from: number): readonly NumberedReaction[] {
    const parts = this.#parts;
    const index = this.#answersTo.get(seat, channel * parts.members.length + from, () => {
      const messages = [...parts.channel(channel), ...this.leftOut.requestsTo(seat)];
      const reactions = messages.map((message) => parts.react(seat, parts.hearing(from, message)));
      return this.#answers.push(reactions.filter((reaction) => reaction.seat === seat && reaction.sent.length > 0)) - 1;
    });
    return this.#answers[index]!;
  }
}

const range = (first: number, last: number): readonly number[] =>
  Array.from({ length: last - first + 1 }, (_, offset) => first + offset);

function termsOf(state: State, committee: Committee): readonly number[] {
  return committee.members.map((_, place) => committee.seatAt(state, place).state.term);
}
