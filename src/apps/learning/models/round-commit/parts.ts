/**
 * Interns the parts of this model's states as numbers: members with their disks (*seats*), the messages in flight from
 * one member to another (*channels*), and the states of the properties (*memories*).
 *
 * A member's reaction depends only on its seat and the input, so it is computed once. Numbers are given in the order of
 * first appearance, and are valid only within one instance.
 */
import { encode, type Value } from '../../../../kernel/codec.ts';
import { toHex } from '../../../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../../../kernel/ids.ts';
import type { CommitteeOutcome, RoundCommitState } from '../../../../protocols/learning/round-commit/committee.ts';
import type { RoundCommitMessage } from '../../../../protocols/learning/round-commit/messages.ts';
import type { Network } from './actions.ts';
import { Echoes } from './echoes.ts';
import { outdatedIn, steppedBackTo, withPlainNumber, withPlainNumbers } from './frame-numbers.ts';
import { Memories } from './memories.ts';
import { Numbering, PairTable } from './numbering.ts';
import {
  acknowledgeSave,
  beat,
  canonicalSeat,
  crash,
  decide,
  plainState,
  hear,
  proposeTo,
  refuseSave,
  resign,
  restart,
  roundCommand,
  stand,
  tryAgain,
  type Reaction,
  type Seat,
  type SeatOptions,
} from './seat.ts';

/** Inputs of a seat; those from `hear` on stand for a message and its sender. */
export const inputs = {
  save: 0,
  stand: 1,
  beat: 2,
  propose: 3,
  restart: 4,
  refuse: 5,
  saveAgain: 6,
  resign: 7,
  hear: 8,
} as const;

/** What a seat does with an input, in numbers; members are their places. */
export interface NumberedReaction {
  readonly seat: number;
  readonly sent: readonly { readonly to: number; readonly message: number }[];
  /** Places of the followers to whom a leader went back. */
  readonly steppedBackTo: readonly number[];
  /** The number of what was recorded; −1 for nothing. */
  readonly recorded: number;
}

/** The channel on which nothing is on its way. */
export const emptyChannel = 0;

const canonical = (value: Value): string => toHex(encode(value));

export class Parts {
  readonly members: readonly NodeId[];
  readonly memories: Memories;
  /** What is special about a network of echoes; null on others. */
  readonly echoes: Echoes | null;
  readonly #options: SeatOptions;
  readonly #network: Network;
  readonly #seats = new Numbering<Seat>();
  readonly #messages = new Numbering<RoundCommitMessage>();
  readonly #messageKeys: string[] = [];
  readonly #channels = new Numbering<readonly number[]>();
  readonly #reactions: NumberedReaction[] = [];
  readonly #reactionTo = new PairTable();
  readonly #crashed = new PairTable();
  readonly #appended = new PairTable();
  readonly #taken = new PairTable();
  readonly #outdated = new PairTable();
  readonly #unspent = new PairTable();
  readonly #addedInputs: ((state: RoundCommitState) => CommitteeOutcome)[] = [];

  constructor(members: readonly NodeId[], options: SeatOptions, network: Network) {
    this.members = members;
    this.#options = options;
    this.#network = network;
    this.memories = new Memories(members);
    this.echoes = network === 'echoes' ? new Echoes(this) : null;
    this.numberChannel([]);
  }

  seat(number: number): Seat {
    return this.#seats.value(number);
  }

  numberSeat(seat: Seat): number {
    const plain = { ...seat, state: plainState(withPlainNumbers(seat.state)) };
    return this.#seats.number(canonical(canonicalSeat(plain)), () => plain);
  }

  message(number: number): RoundCommitMessage {
    return this.#messages.value(number);
  }

  numberMessage(message: RoundCommitMessage): number {
    const key = canonical(message as unknown as Value);
    const number = this.#messages.number(key, () => message);
    this.#messageKeys[number] = key;
    return number;
  }

  /**
   * The messages of a channel: of a stream oldest first, of others in the order of their bytes; of echoes each once.
   */
  channel(number: number): readonly number[] {
    return this.#channels.value(number);
  }

  numberChannel(messages: readonly number[]): number {
    const keys = this.#messageKeys;
    const kept = this.#network === 'echoes' ? [...new Set(messages)] : messages;
    const ordered = this.#network === 'streams' ? kept : kept.toSorted((a, b) => (keys[a]! < keys[b]! ? -1 : 1));
    return this.#channels.number(ordered.join(' '), () => ordered);
  }

  appended(channel: number, message: number): number {
    return this.#appended.get(channel, message, () => this.numberChannel([...this.channel(channel), message]));
  }

  /** The channel without the message at `position`. */
  without(channel: number, position: number): number {
    return this.#taken.get(channel, position, () => this.numberChannel(this.channel(channel).toSpliced(position, 1)));
  }

  /** The channel once the leader of `term` at one of its ends went back to the other end. */
  outdated(channel: number, term: number): number {
    return this.#outdated.get(channel, term, () =>
      this.numberChannel(this.channel(channel).map((one) => this.numberMessage(outdatedIn(this.message(one), term)))),
    );
  }

  /**
   * The channel from the member at `from` without messages that can never change anything at the seat
   * of their receiver. `outlives` says whether messages may arrive after a crash of the receiver.
   */
  withoutSpent(channel: number, from: number, seat: number, outlives: boolean): number {
    if (channel === emptyChannel) return channel;
    const kind = (channel * this.members.length + from) * 2 + Number(outlives);
    return this.#unspent.get(seat, kind, () =>
      this.numberChannel(this.channel(channel).filter((message) => !this.#isSpent(seat, from, message, outlives))),
    );
  }

  /**
   * Whether a message can never change anything at its receiver. These kinds are answered by nothing. A
   * vote or an acknowledgement of an earlier term stays without effect, since terms only grow in a
   * life; so does one of the present term that is without effect now: a candidate of a term that is
   * past does not stand in it again, and what is known to be stored only grows in a term.
   */
  #isSpent(number: number, from: number, message: number, outlives: boolean): boolean {
    const heard = this.message(message);
    const answersNothing =
      heard.kind === 'VoteAnswered' || heard.kind === 'EntriesAnswered' || heard.kind === 'EntriesStored';
    const { state, pending } = this.seat(number);
    if (this.echoes?.leftOut.has(number, from, message)) return true;
    if (!answersNothing || heard.term > state.term) return false;
    // A follower may yet learn that the sender is a member.
    const isOfStranger = !state.followers.some(({ node }) => node === this.members[from]);
    if (isOfStranger && heard.kind === 'EntriesStored' && heard.term === state.term) return false;
    const { seat, sent, recorded } = this.react(number, this.hearing(from, message));
    if (seat !== number || sent.length > 0 || recorded !== -1) return false;
    if (!outlives) return true;
    const kept = pending.map((_, index) => index).concat(pending.length);
    const crashed = [...kept, ...(this.#options.trustDisk ? [] : [-1])].map((count) => this.crashed(number, count));
    return crashed.every((next) => this.#isSpent(this.react(next, inputs.restart).seat, from, message, false));
  }

  /** Numbers a further input. These count down from −1. */
  addInput(input: (state: RoundCommitState) => CommitteeOutcome): number {
    return -this.#addedInputs.push(input);
  }

  /** The input by which a seat hears a message. */
  hearing(from: number, message: number): number {
    return inputs.hear + message * this.members.length + from;
  }

  react(seat: number, input: number): NumberedReaction {
    const index = this.#reactionTo.get(seat, input, () => {
      const reaction = this.#numbered(this.#compute(this.seat(seat), input), input);
      return this.#reactions.push(reaction) - 1;
    });
    return this.#reactions[index]!;
  }

  #compute(seat: Seat, input: number): Reaction {
    if (input < 0) return decide(seat, this.#addedInputs[-input - 1]!, this.#options);
    if (input === inputs.save) return acknowledgeSave(seat, this.#options);
    if (input === inputs.stand) return stand(seat, this.#options);
    if (input === inputs.beat) return beat(seat, this.#options);
    if (input === inputs.propose) return proposeTo(seat, roundCommand(seat.state.term), this.#options);
    if (input === inputs.restart) return restart(seat, this.#options);
    if (input === inputs.refuse) return refuseSave(seat, this.#options);
    if (input === inputs.saveAgain) return tryAgain(seat, this.#options);
    if (input === inputs.resign) return resign(seat, this.#options);
    return hear(seat, this.members[this.#senderOf(input)]!, this.#heard(input)!, this.#options);
  }

  #senderOf(input: number): number {
    return (input - inputs.hear) % this.members.length;
  }

  /** What is heard by an input, and from whom. */
  heardBy(input: number): { readonly from: number; readonly message: RoundCommitMessage } {
    return { from: this.#senderOf(input), message: this.#heard(input)! };
  }

  /** The message of an input; null when it is none. */
  #heard(input: number): RoundCommitMessage | null {
    return input < inputs.hear ? null : this.message(Math.floor((input - inputs.hear) / this.members.length));
  }

  #numbered({ seat, sent, recorded }: Reaction, input: number): NumberedReaction {
    const place = (node: NodeId): number => this.members.indexOf(node);
    const heard = this.#heard(input);
    return {
      seat: this.numberSeat(seat),
      sent: sent.map(({ to, message }) => ({
        to: place(to),
        message: this.numberMessage(withPlainNumber(message, heard)),
      })),
      steppedBackTo: steppedBackTo(seat.state).map(place),
      recorded: this.memories.numberRecorded(place(seat.state.self), recorded),
    };
  }

  /** The seat after a crash that keeps the first `kept` saves, or, below 0, nothing that ever was on the disk. */
  crashed(seat: number, kept: number): number {
    return this.#crashed.get(seat, kept + 1, () => this.numberSeat(crash(this.seat(seat), kept)));
  }
}
