/**
 * Follows the items of a collection, such as a queue, a list or a set, through a history.
 *
 * An item is a text or a number that only one call of an operation brings in, and that results show again. What is
 * found here may be a coincidence, so item-order.ts and few-items.ts test their conclusions on the model.
 */
import { fromPlain, isRecord } from '../../kernel/values/rich-values.ts';
import type { Call, CallEnd } from './calls.ts';

/** An item is named by the input of the call that adds it. */
export type Item = Call['input'];
type Leaf = string | number | bigint;

/** Stands for a value that consists of an item that is left out. */
export const absent = Symbol('absent');

/** Longer items are not looked for within a text. */
const joinedLettersMax = 64;
/** If a smaller share of the numbers that an operation returns are items, they are sizes or positions. */
const itemNumbersShareMin = 0.9;

export class Items {
  /** The operations that add items, and those whose results show them. */
  readonly adding = new Set<string>();
  readonly showing = new Set<string>();
  readonly #adders = new Map<Leaf, Call>();
  readonly #items: ReadonlySet<Item>;
  readonly #shown = new Map<CallEnd | null, Item[]>();
  /** The lengths of the items that a text may join, longest first. */
  readonly #lengths: readonly number[];
  /** Whether the collection is a text, to which items are appended. */
  #joinsTexts = false;

  /** `changes` are those of the calls that may have changed the state. */
  constructor(calls: readonly Call[], changes: readonly Call[]) {
    const brought = changes.flatMap((call) => leavesOf(fromPlain(call.input)).map((leaf) => ({ leaf, call })));
    for (const [leaf, uses] of Map.groupBy(brought, (use) => use.leaf)) {
      const first = uses[0]!.call;
      if (uses.every(({ call }) => call === first || call.name !== first.name)) this.#adders.set(leaf, first);
    }
    const lengths = new Set([...this.#adders.keys()].map((leaf) => (typeof leaf === 'string' ? leaf.length : 0)));
    this.#lengths = [...lengths].filter((length) => length > 0 && length <= joinedLettersMax).sort((a, b) => b - a);
    for (const alike of Map.groupBy(calls, ({ name }) => name).values()) this.#noteResults(alike);
    const adders = [...this.#adders.values()].filter(({ name }) => this.adding.has(name));
    this.#items = new Set(adders.map(({ input }) => input));
  }

  isAddedBy({ input }: Call): boolean {
    return this.#items.has(input);
  }

  /** The items of other calls in the result of a call, in its order. */
  shownBy({ end }: Call): readonly Item[] {
    return this.#shown.get(end) ?? [];
  }

  /** Whether a call may have taken an item away without showing it. */
  mayHaveTaken({ name, end }: Call): boolean {
    return end === null && this.showing.has(name) && !this.adding.has(name);
  }

  /** A result with only some of the items; `absent` if it is one of the others, or an object around one. */
  narrowed(value: unknown, kept: ReadonlySet<Item>): unknown {
    const narrow = (part: unknown): unknown => this.narrowed(part, kept);
    const stays = (leaf: Leaf): boolean => {
      const adder = this.#adders.get(leaf);
      return adder === undefined || kept.has(adder.input) || !this.isAddedBy(adder);
    };
    if (typeof value === 'string' && this.#joinsTexts) return this.#piecesOf(value).filter(stays).join('');
    if (isLeaf(value)) return stays(value) ? value : absent;
    if (Array.isArray(value)) return value.map(narrow).filter(isPresent);
    if (value instanceof Set) return new Set([...value].map(narrow).filter(isPresent));
    if (value instanceof Map) {
      const entries = [...value].map(([key, part]) => [narrow(key), narrow(part)] as const);
      return new Map(entries.filter((entry) => entry.every(isPresent)));
    }
    if (!isRecord(value)) return value;
    const fields = Object.entries(value).map(([key, part]) => [key, narrow(part)]);
    return fields.every((field) => field.every(isPresent)) ? Object.fromEntries(fields) : absent;
  }

  /** Takes in the results of the calls of one operation. */
  #noteResults(calls: readonly Call[]): void {
    const results = calls.map(({ end }) => leavesOf(fromPlain(end?.value ?? null)));
    const numbers = [...new Set(results.flat())].filter((leaf) => typeof leaf !== 'string');
    const hasNumbers = numbers.filter((leaf) => this.#adders.has(leaf)).length >= itemNumbersShareMin * numbers.length;
    for (const [index, call] of calls.entries()) {
      const shown = new Set<Item>();
      for (const leaf of results[index]!) {
        if (typeof leaf !== 'string' && !hasNumbers) continue;
        const adders = this.#piecesOf(leaf).flatMap((piece) => this.#adders.get(piece) ?? []);
        if (adders.length > 1) this.#joinsTexts = true;
        for (const { name, input } of adders.filter((adder) => adder !== call)) {
          shown.add(input);
          this.adding.add(name);
          this.showing.add(call.name);
        }
      }
      this.#shown.set(call.end, [...shown]);
    }
  }

  /** Takes apart a text that joins items. Any other leaf is one piece. */
  #piecesOf(leaf: Leaf): Leaf[] {
    if (typeof leaf !== 'string' || this.#adders.has(leaf)) return [leaf];
    const pieces: string[] = [];
    let at = 0;
    let itemEnd = 0;
    while (at < leaf.length && at - itemEnd <= joinedLettersMax) {
      const length = this.#lengths.find((letters) => this.#adders.has(leaf.slice(at, at + letters)));
      pieces.push(leaf.slice(at, at + (length ?? 1)));
      at += length ?? 1;
      if (length !== undefined) itemEnd = at;
    }
    const isJoined = pieces.filter((piece) => this.#adders.has(piece)).length > 1;
    return isJoined ? [...pieces, leaf.slice(at)] : [leaf];
  }
}

const isPresent = (value: unknown): boolean => value !== absent;

const isLeaf = (value: unknown): value is Leaf =>
  typeof value === 'string' || typeof value === 'number' || typeof value === 'bigint';

function leavesOf(value: unknown): Leaf[] {
  if (isLeaf(value)) return [value];
  if (Array.isArray(value) || value instanceof Set || value instanceof Map) return [...value].flatMap(leavesOf);
  return isRecord(value) ? Object.values(value).flatMap(leavesOf) : [];
}
