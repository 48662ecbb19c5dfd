/**
 * Counts how often an incarnation has used each name for a frame, save or task. The count is the *occurrence*, which
 * gives a repeated use its own identity and its own random draws.
 *
 * Memory stays bounded however long a run is. At least the last `occurrenceKeysMax / 2` names of a group are known.
 */
import type { Value } from '../kernel/codec.ts';
import { limits } from '../kernel/limits.ts';

/** Names in one generation; two of them are remembered. */
const generationKeysMax = limits.occurrenceKeysMax / 2;

/** A key as text, or as the number that stands for it (host/frames). */
type Key = string | number;

type SavedTable = readonly { readonly key: Key; readonly count: number }[];
export type SavedCounts = {
  readonly withoutKey: number;
  readonly young: SavedTable;
  readonly old: SavedTable;
  readonly field: string;
  readonly stretches: readonly number[];
  readonly hashes: readonly number[];
};

const listedUsesMax = 40;

/** Digits of a number that is counted in stretches; a longer number is a name like any other. */
const digitsMax = 15;
const zero = 0x30;
const nine = 0x39; // "0" and "9" in ASCII

/**
 * The counts of one group of keys.
 *
 * Most keys are one number that grows with each use, as `round=5` does. For those, only the *stretches* of consecutive
 * numbers are stored, and a number within a stretch has been used once. All other keys are in two generations: when the
 * young one is full it becomes the old one, and the old one is forgotten. Uses without a key share one counter.
 */
export class KeyCounts {
  #withoutKey = 0;
  #young: Map<Key, number> | undefined;
  #old: Map<Key, number> | undefined;
  /** What is before the numbers that are kept in stretches: `round=`. */
  #field = '';
  /** The last stretch of numbers is [`#from`, `#end`). `#end` is 0 while there is none. */
  #from = 0;
  #end = 0;
  /** Begin and end of each earlier stretch, growing. */
  #stretches: number[] | undefined;
  /** The first uses of hashed keys, which take less memory and time in a list; they move to `young` when it is full. */
  #hashes: number[] | undefined;

  /** How often `key` was used before; this use is counted. */
  next(key: string): number {
    if (key === '') return this.nextWithoutKey();
    const number = this.#numberIn(key);
    return number < 0 ? this.#nextOf(key) : this.nextOfNumber(number);
  }

  nextWithoutKey(): number {
    this.#withoutKey += 1;
    return this.#withoutKey - 1;
  }

  /** Like `next`, for a key as a number. A number from 0 on is the key's own value, and a negative one is its hash. */
  nextOfNumber(key: number): number {
    if (key < 0) return this.#nextOfHash(key);
    const number = (key | 0) === key ? key | 0 : key; // V8 boxes `key`, as it may be a hash; `| 0` unboxes it.
    const end = this.#end;
    if (number < end) {
      return this.#nextOf(number) + (number >= this.#from || isWithin(this.#stretches ?? [], number) ? 1 : 0);
    }
    if (number > end) this.#beginStretch(number);
    this.#end = number + 1;
    return 0;
  }

  #beginStretch(number: number): void {
    if (this.#end > 0) {
      const stretches = (this.#stretches ??= []);
      // Two numbers per stretch: half of them are forgotten when there are as many as two generations of keys.
      if (stretches.push(this.#from, this.#end) === 4 * generationKeysMax) stretches.splice(0, 2 * generationKeysMax);
    }
    this.#from = number;
  }

  #nextOfHash(hash: number): number {
    if (this.#young !== undefined || this.#old !== undefined) return this.#nextOf(hash);
    const hashes = this.#hashes;
    if (hashes === undefined) {
      this.#hashes = [hash];
      return 0;
    }
    if (hashes.length === listedUsesMax) return this.#nextOf(hash);
    let occurrence = 0;
    for (let index = 0; index < hashes.length; index += 1) if (hashes[index] === hash) occurrence += 1;
    hashes.push(hash);
    return occurrence;
  }

  /** The number that a key consists of behind the name of its field; −1 where it is anything else. */
  #numberIn(key: string): number {
    if (this.#field === '') this.#field = key.slice(0, key.indexOf('=') + 1);
    const from = this.#field.length;
    const { length } = key;
    if (from === 0 || from === length || length - from > digitsMax || !key.startsWith(this.#field)) return -1;
    let number = 0;
    for (let index = from; index < length; index += 1) {
      const digit = key.charCodeAt(index);
      // A text with a zero before its number is another key.
      if (digit < zero || digit > nine || (digit === zero && index === from && length > from + 1)) return -1;
      number = number * 10 + digit - zero;
    }
    return number;
  }

  #nextOf(key: Key): number {
    const hashes = this.#hashes;
    this.#hashes = undefined;
    if (hashes !== undefined) for (const hash of hashes) this.#nextOf(hash);
    const young = (this.#young ??= new Map());
    const occurrence = young.get(key) ?? this.#old?.get(key) ?? 0;
    young.set(key, occurrence + 1);
    if (young.size >= generationKeysMax) {
      this.#old = young;
      this.#young = undefined;
    }
    return occurrence;
  }

  save(): SavedCounts {
    const table = (counts: ReadonlyMap<Key, number> | undefined) =>
      [...(counts ?? [])].map(([key, count]) => ({ key, count }));
    const young = table(this.#young);
    const old = table(this.#old);
    const stretches = this.#end === 0 ? [] : [...(this.#stretches ?? []), this.#from, this.#end];
    const hashes = this.#hashes?.slice() ?? [];
    return { withoutKey: this.#withoutKey, young, old, field: this.#field, stretches, hashes };
  }

  load({ withoutKey, young, old, field, stretches, hashes }: SavedCounts): void {
    const map = (table: SavedTable) =>
      table.length === 0 ? undefined : new Map(table.map(({ key, count }) => [key, count]));
    this.#withoutKey = withoutKey;
    this.#young = map(young);
    this.#old = map(old);
    this.#field = field;
    this.#stretches = stretches.length <= 2 ? undefined : stretches.slice(0, -2);
    this.#from = stretches.at(-2) ?? 0;
    this.#end = stretches.at(-1) ?? 0;
    this.#hashes = hashes.length === 0 ? undefined : hashes.slice();
  }
}

/** Mostly the number is a late one, so the last stretch is looked at first. */
function isWithin(stretches: readonly number[], number: number): boolean {
  for (let index = stretches.length - 2; index >= 0; index -= 2) {
    if (number >= stretches[index]!) return number < stretches[index + 1]!;
  }
  return false;
}

/** Counts the uses of keys in named groups, such as the saves and the tasks of one incarnation. */
export class OccurrenceCounter {
  readonly #groups = new Map<string, KeyCounts>();

  /** The counts of one group, made on first use; they are stale after `load`. */
  group(name: string): KeyCounts {
    let counts = this.#groups.get(name);
    if (counts === undefined) this.#groups.set(name, (counts = new KeyCounts()));
    return counts;
  }

  /** How often `key` was used in `group` before; this use is counted. */
  next(group: string, key: string): number {
    return this.group(group).next(key);
  }

  save(): Value {
    return [...this.#groups].map(([group, counts]) => ({ group, ...counts.save() }));
  }

  load(saved: Value): void {
    this.#groups.clear();
    for (const counts of saved as unknown as (SavedCounts & { group: string })[]) this.group(counts.group).load(counts);
  }
}
