/**
 * The states of a committee and what may happen in them.
 *
 * A state is a list of numbers: the seats of the members, the channels between any two, what the
 * properties remember, and what may still happen how often. A member takes one input at a time; where
 * disks are prompt, its disk answers all saves of that input before anything else happens to it, unless
 * it crashes in between.
 */
import type { WordReader } from '../../../../checker/words.ts';
import { assert } from '../../../../kernel/assert.ts';
import type { NodeId } from '../../../../kernel/ids.ts';
import type { Observation } from '../../../../kernel/properties.ts';
import type { RoundCommitMessage } from '../../../../protocols/learning/round-commit/messages.ts';
import { mayStand } from '../../../../protocols/raft/elections.ts';
import { awaitsDisk } from '../../../../protocols/raft/rules.ts';
import {
  isDiskTrouble,
  type Action,
  type CommitteeBounds,
  type Cut,
  type Delivery,
  type Interruption,
  type Save,
} from './actions.ts';
import type { Memory } from './memories.ts';
import { emptyChannel, inputs, Parts, type NumberedReaction } from './parts.ts';
import type { Seat, SeatOptions } from './seat.ts';

/** A number that stands for no bound, where the terms are bound enough: no member stands or proposes twice in one. */
export const uncounted = 15;
const isBoundedByTerms = (name: Spent): boolean => name === 'candidacies' || name === 'proposals';

export type State = readonly number[];

type Spent = 'candidacies' | 'heartbeats' | 'crashes' | 'cuts' | 'proposals' | 'refusals' | 'changes' | 'checkpoints';
/** Each of these takes four bits of one number. */
const shiftOf: Readonly<Record<Spent, number>> = {
  candidacies: 0,
  heartbeats: 4,
  crashes: 8,
  cuts: 12,
  proposals: 16,
  refusals: 20,
  changes: 24,
  checkpoints: 28,
};
const spentBy = { stand: 'candidacies', beat: 'heartbeats', propose: 'proposals' } as const;
const uninterrupted = [null];

export class Committee {
  readonly members: readonly NodeId[];
  readonly parts: Parts;
  readonly #bounds: CommitteeBounds;
  readonly #keepsDisk: boolean;
  readonly #isStream: boolean;
  readonly #isPrompt: boolean;
  /** Places of members, and how many numbers a state has. */
  readonly #places: readonly number[];
  readonly width: number;
  /** The directed channels between any two members, each with its index in a state. */
  readonly channels: readonly { readonly from: number; readonly to: number; readonly at: number }[];

  constructor(members: readonly NodeId[], bounds: CommitteeBounds, options: SeatOptions) {
    this.members = members;
    this.#bounds = bounds;
    this.#keepsDisk = options.trustDisk;
    this.#isStream = bounds.network === 'streams';
    this.#isPrompt = bounds.disks === 'prompt';
    this.parts = new Parts(members, options, bounds.network);
    this.#places = members.map((_, place) => place);
    this.width = members.length ** 2 + 2;
    this.channels = this.#places.flatMap((from) =>
      this.#places.filter((to) => to !== from).map((to) => ({ from, to, at: this.channelAt(from, to) })),
    );
    for (const name of Object.keys(shiftOf) as Spent[]) {
      assert((bounds[name] ?? 0) <= 15, `${name} are at most 15`);
    }
  }

  /** The state in which members sit in these seats and nothing is on its way, after `history`. */
  begin(seats: readonly Seat[], history: readonly Observation[]): State {
    const state = Array.from({ length: this.width }, () => emptyChannel);
    for (const [place, seat] of seats.entries()) state[place] = this.parts.numberSeat(seat);
    state[this.width - 2] = this.parts.memories.after(history);
    for (const name of Object.keys(shiftOf) as Spent[]) {
      state[this.width - 1]! += (this.#bounds[name] ?? 0) << shiftOf[name];
    }
    this.parts.echoes?.complete(state, null, this);
    return state;
  }

  /** The state after a member has led the next term from `state` on until nothing is left to do. Spends nothing. */
  settled(state: State, leader: number): State {
    const led = this.quiet(this.#after(state, { what: 'stand', member: leader, crash: null }));
    return led.with(this.width - 1, state[this.width - 1]!);
  }

  /** The state once all messages are delivered and all saves are answered. */
  quiet(state: State): State {
    let now = state;
    for (let next = this.#firstStep(now); next !== undefined; next = this.#firstStep(now)) now = this.#after(now, next);
    return now;
  }

  /** The state after a member has taken an input of `Parts.addInput`. */
  given(state: State, member: number, input: number, spent?: Spent): State {
    const after = state.slice();
    if (spent !== undefined) this.#spend(after, spent);
    this.#take(after, member, input, null);
    this.#dropSpent(after, state);
    return after;
  }

  /** What a committee does without faults. */
  #firstStep(state: State): Exclude<Action, Cut> | undefined {
    const possible: Action[] = [];
    for (const place of this.#places) {
      this.#addSave(possible, state, place);
      this.#addDeliveries(possible, state, place);
    }
    return possible.find(
      (action): action is Save | Delivery =>
        action.what === 'save' || (action.what === 'deliver' && action.crash === null),
    );
  }

  /** Reads a state whose numbers were written in their order. */
  restore(words: WordReader): State {
    const state: number[] = [];
    while (state.length < this.width) state.push(words.word());
    return state;
  }

  seatAt(state: State, place: number): Seat {
    return this.parts.seat(state[place]!);
  }

  memoryOf(state: State): Memory {
    return this.parts.memories.memory(state[this.width - 2]!);
  }

  /** Messages on their way between two members. */
  onTheWay(state: State, from: number, to: number): readonly RoundCommitMessage[] {
    return this.parts.channel(state[this.channelAt(from, to)]!).map((message) => this.parts.message(message));
  }

  /** Where the channel between two members is in a state. */
  channelAt(from: number, to: number): number {
    return this.members.length + from * (this.members.length - 1) + (to > from ? to - 1 : to);
  }

  left(state: State, name: Spent): number {
    return (state[this.width - 1]! >>> shiftOf[name]) & 15;
  }

  /**
   * Everything that may happen in a state, in one order. All parts add to one list, because joining lists of their own
   * would take most of the time of a check.
   */
  actions(state: State): readonly Action[] {
    const possible: Action[] = [];
    for (const place of this.#places) {
      this.#addDeliveries(possible, state, place);
      this.#addNews(possible, state, place);
      this.#addSave(possible, state, place);
      this.#addDiskTrouble(possible, state, place);
      this.#addInitiatives(possible, state, place);
      this.#addMisfortunes(possible, state, place);
    }
    return possible;
  }

  #addDeliveries(possible: Action[], state: State, to: number): void {
    for (const from of this.#places) {
      if (from === to) continue;
      const messages = this.parts.channel(state[this.channelAt(from, to)]!);
      const last = this.#isStream ? Math.min(1, messages.length) : messages.length;
      for (let position = 0; position < last; position += 1) {
        const message = messages[position]!;
        // If several messages are equal, it makes no difference which one arrives.
        if (position > 0 && messages[position - 1] === message) continue;
        const input = this.parts.hearing(from, message);
        if (this.parts.echoes?.isIdle(state, to, input)) continue;
        for (const crash of this.#interruptions(state, to, input)) {
          possible.push({ what: 'deliver', from, to, position, message, crash });
        }
      }
    }
  }

  /** What a member may hear of at any time, on a network of echoes. */
  #addNews(possible: Action[], state: State, to: number): void {
    if (this.parts.echoes === null) return;
    for (const { from, message } of this.parts.echoes.newsTo(to, state, this)) {
      for (const crash of this.#interruptions(state, to, this.parts.hearing(from, message))) {
        possible.push({ what: 'deliver', from, to, position: -1, message, crash });
      }
    }
  }

  #addSave(possible: Action[], state: State, member: number): void {
    if (!this.#isPrompt && this.seatAt(state, member).pending.length > 0) possible.push({ what: 'save', member });
  }

  /** What a late disk may cause, other than an answer. That it never answers needs no step. */
  #addDiskTrouble(possible: Action[], state: State, member: number): void {
    if (this.#isPrompt) return;
    const { state: seat, pending } = this.seatAt(state, member);
    if (pending.length > 0 && this.left(state, 'refusals') > 0) possible.push({ what: 'refuse', member });
    if (seat.owedSaves.some(({ failed }) => failed)) possible.push({ what: 'saveAgain', member });
    if (seat.standing === 'leader' && awaitsDisk(seat)) possible.push({ what: 'resign', member });
  }

  /** What a member may do by itself. */
  #addInitiatives(possible: Action[], state: State, member: number): void {
    const seat = this.seatAt(state, member).state;
    const { standing, term, log } = seat;
    const add = (what: keyof typeof spentBy): void => {
      for (const crash of this.#interruptions(state, member, inputs[what])) possible.push({ what, member, crash });
    };
    if (standing === 'leader') {
      if (this.left(state, 'heartbeats') > 0) add('beat');
      const isProposed = log.some(({ decree }) => decree.kind === 'roundClosed');
      if (!isProposed && this.left(state, 'proposals') > 0) add('propose');
    } else if (term < this.#bounds.terms && this.left(state, 'candidacies') > 0 && mayStand(seat)) {
      add('stand');
    }
  }

  /** Taking an input whole, and each way to crash while the disk answers its saves. */
  #interruptions(state: State, member: number, input: number): readonly (Interruption | null)[] {
    if (!this.#isPrompt || this.left(state, 'crashes') === 0) return uninterrupted;
    const ways: (Interruption | null)[] = [null];
    let seat = this.parts.react(state[member]!, input).seat;
    for (
      let saves = 0;
      this.parts.seat(seat).pending.length > 0;
      saves += 1, seat = this.parts.react(seat, inputs.save).seat
    ) {
      ways.push({ saves, keepsDisk: true });
      if (!this.#keepsDisk) ways.push({ saves, keepsDisk: false });
    }
    return ways;
  }

  #addMisfortunes(possible: Action[], state: State, member: number): void {
    if (this.left(state, 'crashes') > 0) {
      const { pending } = this.seatAt(state, member);
      for (let kept = this.#keepsDisk ? 0 : -1; kept <= pending.length; kept += 1) {
        possible.push({ what: 'crash', member, kept });
      }
    }
    // A partition adds no behaviour for datagrams: any of them may be lost anyway.
    if (this.#isStream && this.left(state, 'cuts') > 0) possible.push({ what: 'cut', member });
  }

  /** The state after an action; null for a cut where nothing is on its way. */
  next(state: State, action: Action): State | null {
    if (action.what !== 'cut') return this.#after(state, action);
    const after = state.slice();
    this.#spend(after, 'cuts');
    return this.#breakConnections(after, action.member) ? after : null;
  }

  #after(state: State, action: Exclude<Action, Cut>): State {
    const after = state.slice();
    if (action.what === 'deliver') {
      const at = this.channelAt(action.from, action.to);
      if (this.parts.echoes === null) after[at] = this.parts.without(after[at]!, action.position);
      this.#take(after, action.to, this.parts.hearing(action.from, action.message), action.crash);
    } else if (action.what === 'crash') {
      this.#crash(after, action.member, action.kept);
    } else if (action.what === 'save') {
      this.#react(after, action.member, inputs.save);
    } else if (isDiskTrouble(action)) {
      if (action.what === 'refuse') this.#spend(after, 'refusals');
      this.#react(after, action.member, inputs[action.what]);
    } else {
      this.#spend(after, spentBy[action.what]);
      this.#take(after, action.member, inputs[action.what], action.crash);
    }
    this.#dropSpent(after, state);
    this.parts.echoes?.complete(after, state, this);
    return after;
  }

  /** A member takes an input, and its disk answers, where it is prompt. */
  #take(after: number[], member: number, input: number, crash: Interruption | null): void {
    this.#react(after, member, input);
    if (!this.#isPrompt) return;
    for (let saves = 0; this.seatAt(after, member).pending.length > 0; saves += 1) {
      if (saves === crash?.saves) return this.#crash(after, member, crash.keepsDisk ? 0 : -1);
      this.#react(after, member, inputs.save);
    }
  }

  /** A member crashes and begins its next life. */
  #crash(after: number[], member: number, kept: number): void {
    this.#spend(after, 'crashes');
    if (this.#isStream) this.#breakConnections(after, member);
    after[member] = this.parts.crashed(after[member]!, kept);
    this.#take(after, member, inputs.restart, null);
  }

  #react(after: number[], member: number, input: number): void {
    const { parts } = this;
    const reaction: NumberedReaction = parts.react(after[member]!, input);
    after[member] = reaction.seat;
    for (const follower of reaction.steppedBackTo) {
      const { term } = parts.seat(reaction.seat).state;
      for (const at of [this.channelAt(member, follower), this.channelAt(follower, member)]) {
        after[at] = parts.outdated(after[at]!, term);
      }
    }
    for (const { to, message } of reaction.sent) {
      const at = this.channelAt(member, to);
      after[at] = parts.appended(after[at]!, message);
    }
    if (reaction.recorded >= 0) {
      after[this.width - 2] = parts.memories.observed(after[this.width - 2]!, reaction.recorded);
    }
  }

  #spend(after: number[], name: Spent): void {
    if (isBoundedByTerms(name) && this.#bounds[name] === uncounted) return;
    after[this.width - 1]! -= 1 << shiftOf[name];
  }

  /** Loses what is on its way to and from a member; false when that is nothing. */
  #breakConnections(after: number[], member: number): boolean {
    let lost = false;
    for (const { from, to, at } of this.channels) {
      if (from !== member && to !== member) continue;
      lost ||= after[at] !== emptyChannel;
      after[at] = emptyChannel;
    }
    return lost;
  }

  /** Drops messages that can never change anything. `before` has none, so only what differs from it is looked at. */
  #dropSpent(after: number[], before: State): void {
    const outlives = this.#outlivesCrash(after);
    const isRuleKept = outlives === this.#outlivesCrash(before);
    for (const { from, to, at } of this.channels) {
      if (isRuleKept && after[at] === before[at] && after[to] === before[to]) continue;
      after[at] = this.parts.withoutSpent(after[at]!, from, after[to]!, outlives);
    }
  }

  /** Whether a message may arrive after a crash of its receiver. */
  #outlivesCrash(state: State): boolean {
    return !this.#isStream && this.left(state, 'crashes') > 0;
  }
}
