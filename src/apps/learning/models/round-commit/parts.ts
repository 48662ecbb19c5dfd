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

/** The numbers of a seat's inputs. The numbers from `hear` on encode a message and its sender. */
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

/** A seat's reaction to an input, with all parts as numbers. Members are given by their index. */
export interface NumberedReaction {
  readonly seat: number;
  readonly sent: readonly { readonly to: number; readonly message: number }[];
  /** The indices of the followers for which a leader went back (frame-numbers.ts). */
  readonly steppedBackTo: readonly number[];
  /** The number of the recorded observations; −1 if nothing was recorded. */
  readonly recorded: number;
}

/** The number of the channel without messages. */
export const emptyChannel = 0;

const canonical = (value: Value): string => toHex(encode(value));

export class Parts {
  readonly members: readonly NodeId[];
  readonly memories: Memories;
  /** The extra logic of the network `echoes`; null for other networks. */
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
  readonly #withoutMessage = new PairTable();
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
   * The messages of a channel. A stream has the oldest first, and other networks sort them by their bytes. `echoes` has
   * no duplicates.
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
    return this.#withoutMessage.get(channel, position, () =>
      this.numberChannel(this.channel(channel).toSpliced(position, 1)),
    );
  }

  /**
   * The channel with its messages marked as outdated, after the leader of `term` went back for the follower at its
   * other end.
   */
  outdated(channel: number, term: number): number {
    return this.#outdated.get(channel, term, () =>
      this.numberChannel(
        this.channel(channel).map((message) => this.numberMessage(outdatedIn(this.message(message), term))),
      ),
    );
  }

  /**
   * The channel from the member `from`, without the messages that can never change the receiver's seat. `outlives` says
   * whether messages may arrive after a crash of the receiver.
   */
  withoutSpent(channel: number, from: number, seat: number, outlives: boolean): number {
    if (channel === emptyChannel) return channel;
    const kind = (channel * this.members.length + from) * 2 + Number(outlives);
    return this.#unspent.get(seat, kind, () =>
      this.numberChannel(this.channel(channel).filter((message) => !this.#isSpent(seat, from, message, outlives))),
    );
  }

  /**
   * Whether a message can never change anything at its receiver. Only kinds that get no answer qualify. A vote or an
   * acknowledgement of an earlier term stays without effect, since terms only grow within an incarnation. So does such
   * a message of the current term that has no effect now: a member does not stand twice in one term, and what is known
   * to be stored only grows within a term.
   */
  #isSpent(number: number, from: number, message: number, outlives: boolean): boolean {
    const heard = this.message(message);
    const getsNoAnswer =
      heard.kind === 'VoteAnswered' || heard.kind === 'EntriesAnswered' || heard.kind === 'EntriesStored';
    const { state, pending } = this.seat(number);
    if (this.echoes?.leftOut.has(number, from, message)) return true;
    if (!getsNoAnswer || heard.term > state.term) return false;
    // A follower may yet learn that the sender is a member.
    const isFromStranger = !state.followers.some(({ node }) => node === this.members[from]);
    if (isFromStranger && heard.kind === 'EntriesStored' && heard.term === state.term) return false;
    const { seat, sent, recorded } = this.react(number, this.hearing(from, message));
    if (seat !== number || sent.length > 0 || recorded !== -1) return false;
    if (!outlives) return true;
    const kept = pending.map((_, index) => index).concat(pending.length);
    const crashed = [...kept, ...(this.#options.trustDisk ? [] : [-1])].map((count) => this.crashed(number, count));
    return crashed.every((next) => this.#isSpent(this.react(next, inputs.restart).seat, from, message, false));
  }

  /** Gives a number to a further input. These numbers count down from −1. */
  addInput(input: (state: RoundCommitState) => CommitteeOutcome): number {
    return -this.#addedInputs.push(input);
  }

  /** The input by which a seat hears a message. */
  hearing(from: number, message: number): number {
    return inputs.hear + message * this.members.length + from;
  }

  react(seat: number, input: number): NumberedReaction {
    const index = this.#reactionTo.get(seat, input, () => {
      const reaction = this.#numberReaction(this.#compute(this.seat(seat), input), input);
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
    return hear(seat, this.members[this.#senderOf(input)]!, this.#messageOf(input)!, this.#options);
  }

  #senderOf(input: number): number {
    return (input - inputs.hear) % this.members.length;
  }

  /** The message and the sender that an input encodes. */
  heardBy(input: number): { readonly from: number; readonly message: RoundCommitMessage } {
    return { from: this.#senderOf(input), message: this.#messageOf(input)! };
  }

  /** The message that an input encodes; null for other inputs. */
  #messageOf(input: number): RoundCommitMessage | null {
    return input < inputs.hear ? null : this.message(Math.floor((input - inputs.hear) / this.members.length));
  }

  #numberReaction({ seat, sent, recorded }: Reaction, input: number): NumberedReaction {
    const place = (node: NodeId): number => this.members.indexOf(node);
    const heard = this.#messageOf(input);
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

  /**
   * The seat after a crash that keeps the first `kept` pending saves. If `kept` is negative, the disk loses everything.
   */
  crashed(seat: number, kept: number): number {
    return this.#crashed.get(seat, kept + 1, () => this.numberSeat(crash(this.seat(seat), kept)));
  }
}
