/**
 * The symmetry of the model of a committee: with `--symmetry`, states that differ only in the names of members count as
 * one.
 *
 * This is sound because ids are compared only for equality. The exception is the order in which a member sends to the
 * others, which makes no difference on separate channels.
 */
import { ValueRenaming } from '../../../../checker/actors/renamed-values.ts';
import type { Renaming, Symmetry } from '../../../../checker/model.ts';
import type { Value, ValueMap } from '../../../../kernel/codec.ts';
import { compareNodeIds, type NodeId } from '../../../../kernel/ids.ts';
import type { RoundCommitMessage } from '../../../../protocols/learning/round-commit/messages.ts';
import type { Committee, State } from './committee.ts';
import { PairTable } from './numbering.ts';
import type { Seat } from './seat.ts';

export class MemberSymmetry {
  readonly #committee: Committee;
  readonly #seats = new PairTable();
  readonly #channels = new PairTable();
  readonly #memories = new PairTable();
  readonly #looks: number[] = [];
  readonly #values: ValueRenaming[] = [];
  readonly #oldNumbersOf: (readonly number[])[] = [];
  readonly #all: readonly Renaming[];
  readonly #founders: readonly number[];

  /** Only the first `founders` nodes trade names. */
  constructor(committee: Committee, founders = committee.members.length) {
    const places = committee.members.map((_, place) => place);
    this.#founders = places.slice(0, founders);
    this.#committee = committee;
    // The checker numbers a renaming among those of all nodes.
    this.#all = permutationsOf(places)
      .map((newNumberOf, index) => ({ index, newNumberOf }))
      .filter(({ newNumberOf }) => places.slice(founders).every((place) => newNumberOf[place] === place));
  }

  /** For the checker. */
  symmetry(): Symmetry<State> {
    const nodes = this.#committee.members.length;
    return {
      nodes,
      groups: [this.#founders],
      renamed: (state, renaming) => this.#renamedNumbers(state, renaming),
      fingerprintRenamed: (state, renaming, words) => {
        for (const number of renaming.index === 0 ? state : this.#renamedNumbers(state, renaming)) words.word(number);
      },
      look: (state, node) => this.#lookOf(state[node]!),
    };
  }

  #renamedNumbers(state: State, renaming: Renaming): State {
    const committee = this.#committee;
    const oldNumberOf = this.#oldNumbers(renaming);
    const { length } = oldNumberOf;
    const renamed: number[] = [];
    for (let place = 0; place < length; place += 1) renamed.push(this.#seat(state[oldNumberOf[place]!]!, renaming));
    for (let from = 0; from < length; from += 1) {
      for (let to = 0; to < length; to += 1) {
        if (from === to) continue;
        renamed.push(this.#channel(state[committee.channelAt(oldNumberOf[from]!, oldNumberOf[to]!)]!, renaming));
      }
    }
    renamed.push(this.#memory(state[committee.width - 2]!, renaming), state[committee.width - 1]!);
    return renamed;
  }

  #oldNumbers({ index, newNumberOf }: Renaming): readonly number[] {
    return (this.#oldNumbersOf[index] ??= newNumberOf.map((_, place) => newNumberOf.indexOf(place)));
  }

  /** The smallest number that a seat can get by renaming: what it looks like without names. */
  #lookOf(seat: number): number {
    const known = this.#looks[seat];
    if (known !== undefined) return known;
    const numbers = this.#all.map((renaming) => this.#seat(seat, renaming));
    const look = Math.min(...numbers);
    for (const number of numbers) this.#looks[number] = look;
    return look;
  }

  #seat(number: number, renaming: Renaming): number {
    if (renaming.index === 0) return number;
    const { parts } = this.#committee;
    return this.#seats.get(number, renaming.index, () =>
      parts.numberSeat(this.#inOrder(parts.seat(number) as unknown as Value, renaming) as unknown as Seat),
    );
  }

  #channel(number: number, renaming: Renaming): number {
    const { parts } = this.#committee;
    return this.#channels.get(number, renaming.index, () =>
      parts.numberChannel(
        parts
          .channel(number)
          .map((message) =>
            parts.numberMessage(
              this.#inOrder(parts.message(message) as unknown as Value, renaming) as unknown as RoundCommitMessage,
            ),
          ),
      ),
    );
  }

  #memory(number: number, renaming: Renaming): number {
    const { memories } = this.#committee.parts;
    return this.#memories.get(number, renaming.index, () => {
      const { remembered, broken } = memories.memory(number);
      const because = broken === null ? '' : String(this.#value(renaming).of(broken.because));
      return memories.numberMemory({
        remembered: remembered.map((one) => this.#value(renaming).of(one)),
        broken: broken === null ? null : { ...broken, because },
      });
    });
  }

  #value({ index, newNumberOf }: Renaming): ValueRenaming {
    const { members } = this.#committee;
    const newNames = new Map(members.map((node, place): [NodeId, NodeId] => [node, members[newNumberOf[place]!]!]));
    return (this.#values[index] ??= new ValueRenaming(newNames, ['members', 'founders', 'grantedBy', 'votes']));
  }

  /** A value with new names, and with what is in the order of members in their new order. */
  #inOrder(value: Value, renaming: Renaming): Value {
    const oldNumberOf = this.#oldNumbers(renaming);
    const ordered = (one: Value): Value => {
      if (typeof one !== 'object' || one === null || one instanceof Uint8Array) return one;
      if (Array.isArray(one)) return one.map(ordered);
      const fields = Object.entries(one as ValueMap).map(([key, field]): [string, Value] => {
        if (key === 'crashVector') {
          return [key, (field as readonly Value[]).map((_, at, all) => all[oldNumberOf[at] ?? at]!)];
        }
        if (key === 'followers') {
          return [key, [...(field as { node: NodeId }[])].sort((a, b) => compareNodeIds(a.node, b.node))];
        }
        return [key, ordered(field)];
      });
      return Object.fromEntries(fields);
    };
    return ordered(this.#value(renaming).of(value));
  }
}

/** All orders of some numbers, the given one first. */
function permutationsOf(numbers: readonly number[]): readonly (readonly number[])[] {
  if (numbers.length < 2) return [numbers];
  return numbers.flatMap((first, place) => permutationsOf(numbers.toSpliced(place, 1)).map((rest) => [first, ...rest]));
}
