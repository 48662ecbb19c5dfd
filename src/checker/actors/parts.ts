/**
 * Parts of states and their numbers: each distinct part is kept once and known by a small number.
 *
 * A state of a checked system is a list of such numbers, so that it is compared, hashed and copied
 * without looking at charts or messages again. A number means a part only together with its table;
 * numbers are given in the order of first sight and never taken back.
 *
 * Parts are told apart as states are, by 64-bit fingerprints (checker/fingerprint.ts): to keep their
 * bytes for comparison took twice the memory of the parts themselves.
 */
import { encode, type Value } from '../../kernel/codec.ts';
import { freezeDeep, nameFieldInError } from '../../kernel/values/plain-values.ts';
import { WordHash } from '../fingerprint.ts';
import { WordWriter } from '../words.ts';
import { PairMemory } from './pair-memory.ts';

/** The words of the thing that is looked up. */
const written = new WordWriter();
const hash = new WordHash();

/** The number of the thing whose words were written, from 0; a thing that is new is kept. */
function numberOfWritten<Thing>(things: PairMemory<Thing>, thing: Thing): number {
  hash.of(written);
  const known = things.placeOf(hash.low, hash.high);
  return known < 0 ? things.keep(hash.low, hash.high, thing) : known;
}

/** 48 bits of a value's fingerprint. Unlike its number, they are the same in every table. */
export function hashOfValue(value: Value): number {
  written.clear();
  written.bytes(encode(value));
  hash.of(written);
  return (hash.high >>> 16) * 0x1_0000_0000 + (hash.low >>> 0);
}

/** Plain values by their canonical bytes (kernel/codec). Many states share a value, so it is frozen. */
export class PartTable {
  readonly #values = new PairMemory<Value>();

  /** The number of a value. Throws an assertion for what has no canonical bytes. */
  numberOf(value: Value): number {
    written.clear();
    try {
      written.bytes(encode(value));
    } catch (error) {
      throw nameFieldInError(error, value, 'state');
    }
    const number = numberOfWritten(this.#values, value);
    freezeDeep(this.#values.at(number), 'state');
    return number;
  }

  valueOf(number: number): Value {
    return this.#values.at(number);
  }
}

/** Lists of part numbers, such as the frames that wait for one node. */
export class ListTable {
  readonly #lists = new PairMemory<readonly number[]>();

  numberOf(list: readonly number[]): number {
    written.clear();
    for (const number of list) written.word(number);
    return numberOfWritten(this.#lists, list);
  }

  listOf(number: number): readonly number[] {
    return this.#lists.at(number);
  }
}

const none: readonly never[] = [];

/** A list without spare capacity; all empty lists are the same object. */
export function fitted<Item>(list: readonly Item[]): readonly Item[] {
  return list.length === 0 ? none : list.slice();
}
