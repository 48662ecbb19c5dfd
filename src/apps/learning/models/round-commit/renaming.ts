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
import { NumberTable, PairTable } from './numbering.ts';
import type { Seat } from './seat.ts';

/** Where a number of a renamed state stands in the original, and what the renaming makes of it. */
type Source = { readonly from: number; readonly table: NumberTable };

export class MemberSymmetry {
  readonly #committee: Committee;
  readonly #plans: (readonly Source[])[] = [];
  readonly #messages = new PairTable();
  readonly #looks = new NumberTable((seat) => this.#lookOf(seat));
  /** Spares the renamings of a seat that is itself the renaming of a known one. */
  readonly #lookOfRenamed = new Map<number, number>();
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
      renamed: (state, renaming) =>
        this.#planOf(renaming)
          .map(({ from, table }) => table.get(state[from]!))
          .concat(state.at(-1)!),
      fingerprintRenamed: (state, renaming, words) => {
        for (const { from, table } of this.#planOf(renaming)) words.word(table.get(state[from]!));
        words.word(state[state.length - 1]!);
      },
      look: (state, node) => this.#looks.get(state[node]!),
    };
  }

  /** The sources of all numbers of a renamed state, but for the last one, which names no member. */
  #planOf(renaming: Renaming): readonly Source[] {
    return (this.#plans[renaming.index] ??= this.#makePlan(renaming));
  }

  #makePlan(renaming: Renaming): readonly Source[] {
    const committee = this.#committee;
    const oldNumberOf = this.#oldNumbers(renaming);
    const tableOf = (rename: (number: number) => number): NumberTable =>
      new NumberTable(renaming.index === 0 ? (number) => number : rename);
    const seats = tableOf((number) => this.#seat(number, renaming));
    const channels = tableOf((number) => this.#channel(number, renaming));
    return [
      ...oldNumberOf.map((from) => ({ from, table: seats })),
      ...committee.channels.map(({ from, to }) => ({
        from: committee.channelAt(oldNumberOf[from]!, oldNumberOf[to]!),
        table: channels,
      })),
      { from: committee.width - 2, table: tableOf((number) => this.#memory(number, renaming)) },
    ];
  }

  #oldNumbers({ index, newNumberOf }: Renaming): readonly number[] {
    return (this.#oldNumbersOf[index] ??= newNumberOf.map((_, place) => newNumberOf.indexOf(place)));
  }

  /** The smallest number that a seat can get by renaming: what it looks like without names. */
  #lookOf(seat: number): number {
    const known = this.#lookOfRenamed.get(seat);
    if (known !== undefined) return known;
    // A plan begins with a seat.
    const numbers = this.#all.map((renaming) => this.#planOf(renaming)[0]!.table.get(seat));
    const look = Math.min(...numbers);
    for (const number of numbers) this.#lookOfRenamed.set(number, look);
    return look;
  }

  #seat(number: number, renaming: Renaming): number {
    const { parts } = this.#committee;
    return parts.numberSeat(this.#inOrder(parts.seat(number), renaming));
  }

  #channel(number: number, renaming: Renaming): number {
    const { parts } = this.#committee;
    const renamed = (message: number): number =>
      this.#messages.get(message, renaming.index, () =>
        parts.numberMessage(this.#inOrder(parts.message(message), renaming)),
      );
    return parts.numberChannel(parts.channel(number).map(renamed));
  }

  #memory(number: number, renaming: Renaming): number {
    const { memories } = this.#committee.parts;
    const { remembered, broken } = memories.memory(number);
    const because = broken === null ? '' : String(this.#value(renaming).of(broken.because));
    return memories.numberMemory({
      remembered: remembered.map((one) => this.#value(renaming).of(one)),
      broken: broken === null ? null : { ...broken, because },
    });
  }

  #value({ index, newNumberOf }: Renaming): ValueRenaming {
    const { members } = this.#committee;
    return (this.#values[index] ??= new ValueRenaming(
      new Map(members.map((node, place): [NodeId, NodeId] => [node, members[newNumberOf[place]!]!])),
      ['members', 'founders', 'grantedBy', 'votes'],
    ));
  }

  /** Gives a seat or a message with the new names. Its lists that have an entry for each member get their new order. */
  #inOrder<Part extends Seat | RoundCommitMessage>(part: Part, renaming: Renaming): Part {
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
    return ordered(this.#value(renaming).of(part as Value)) as Part;
  }
}

/** All orders of some numbers, the given one first. */
function permutationsOf(numbers: readonly number[]): readonly (readonly number[])[] {
  if (numbers.length < 2) return [numbers];
  return numbers.flatMap((first, place) => permutationsOf(numbers.toSpliced(place, 1)).map((rest) => [first, ...rest]));
}
