/** Reads items, lists and numbers from the results of calls, which may wrap them or give them as text. */
import { findReportedError } from '../../faults/calls/expected-ends.ts';
import { isRecord, isTypedArray } from '../../kernel/values/rich-values.ts';
import { HistoryRefused } from '../history/calls.ts';
import { tokenOf, tokenWords } from '../history/tokens.ts';
import { chooseField, usualFields, type Mapping, type SpellOption, type Verb } from './mapping.ts';

/** Tells whether some call has written a value. Such a value is never taken for a wrapper. */
export type IsWritten = (value: unknown) => boolean;

const successFlags = ['ok', 'success', 'accepted', 'added', 'removed', 'deleted'];

/** Whether a call was answered with `{ error }` or `{ ok: false, error }`, in place of being declined. */
export function isError(result: unknown): boolean {
  return findReportedError(parseText(result)) !== undefined;
}

/** Whether a compare-and-set has swapped; undefined if its answer does not say. */
export function hasSwapped(result: unknown): boolean | undefined {
  const answer = parseText(result);
  const fields = isRecord(answer) ? answer : { ok: answer };
  const flags = Object.values(fields).filter((field) => typeof field === 'boolean');
  const flag = flags.length === 1 ? flags[0] : (fields['swapped'] ?? fields['ok']);
  return typeof flag === 'boolean' ? flag : undefined;
}

/** Whether the answer to a write does not confirm it. It may have failed, or have found nothing to do. */
export function isNegative(verb: Verb, result: unknown): boolean {
  if (verb === 'cas') return hasSwapped(result) !== true;
  const answer = parseText(result);
  return isRecord(answer) ? isError(answer) || successFlags.some((flag) => answer[flag] === false) : answer === false;
}

/** What the body of an HTTP answer stands for: `5\n` is 5, and an empty one is null. Other values stay. */
export function parseText(value: unknown): unknown {
  if (typeof value !== 'string') return value;
  const text = value.replace(/\r?\n$/u, '');
  if (text === '') return null;
  if (String(Number(text)) === text) return Number(text);
  if (!/^(?:[[{"]|(?:null|true|false)$)/u.test(text)) return text;

  try {
    return parseText(JSON.parse(text));
  } catch {
    return text;
  }
}

/** A number, a BigInt or decimal digits as a number; undefined for other values. */
export function parseNumber(value: unknown): number | undefined {
  if (typeof value === 'number' || typeof value === 'bigint') return Number(value);
  return typeof value === 'string' && /^\s*[+-]?\d+(?:\.\d+)?\s*$/u.test(value) ? Number(value) : undefined;
}

/** The fields in which a result may hold one item, the most likely first. */
export function listItemFields({ operations }: Mapping): string[] {
  return [...[...operations.values()].flatMap(({ valueField }) => valueField ?? []), ...usualFields.value];
}

/** Reads the results of mapped operations. Its methods take rich values, and throw `HistoryRefused`. */
export class ResultReader {
  readonly #itemFields: readonly string[];
  readonly #resultField: string | undefined;
  readonly #spell: SpellOption;
  readonly #isText: boolean;

  /** `isText` says that values travel as text, so that 5 and "5" are the same item. */
  constructor(mapping: Mapping, spell: SpellOption, isText: boolean) {
    this.#itemFields = listItemFields(mapping);
    this.#resultField = mapping.resultField;
    this.#spell = spell;
    this.#isText = isText;
  }

  /** A short text that is equal for equal items. */
  tokenOf(value: unknown): string {
    return tokenOf(this.#parse(value));
  }

  /** The value of a counter; null for one that does not exist yet. */
  readNumber(result: unknown): number | null {
    const value = this.#unwrap(parseText(result), usualFields.total);
    return value === null ? null : (parseNumber(value) ?? this.#refuse('a number', result));
  }

  /** The answer to `contains`. */
  readPresence(result: unknown): boolean {
    const whole = parseText(result);
    const value = isRecord(whole) ? whole[this.#fieldOf(whole, usualFields.presence) ?? ''] : whole;
    if (typeof value === 'boolean' || value === null || value === 0 || value === 1) return Boolean(value);
    return this.#refuse('true or false', result);
  }

  /** The items of a set or a list. A text is JSON, or has one item in each line. */
  readList(result: unknown, isWritten: IsWritten): unknown[] {
    const value = this.#unwrap(parseText(result), usualFields.list);
    if (value === null) return [];
    if (Array.isArray(value) || value instanceof Set || isTypedArray(value)) {
      return [...value].map((item: unknown) => this.#unwrapItem(item, isWritten));
    }
    if (typeof result !== 'string') return this.#refuse('a list', result);

    const lines = result.split(/\r?\n/u).filter((line) => line !== '');
    const hasOtherSeparator = lines.some((line) => /[,; ]/u.test(line) && !isWritten(line));
    return hasOtherSeparator ? this.#refuse('a list', result) : lines;
  }

  /** The value of a register, or what a dequeue took; null for nothing. */
  readValue(result: unknown, isWritten: IsWritten): unknown {
    if (this.#resultField === undefined && isWritten(result)) return result;
    const whole = this.#parse(result);
    if (!isRecord(whole)) return whole === null || Array.isArray(whole) ? whole : result;
    return this.#unwrapItem(this.#unwrap(whole, [...this.#itemFields, ...usualFields.list]), isWritten);
  }

  /** The items that a dequeue took, and whether they came as a list. `empty` is a user's result for no item. */
  readDelivery(result: unknown, isWritten: IsWritten, empty?: unknown): { items: unknown[]; isBatch: boolean } {
    const isEmpty = (value: unknown): boolean => value === null || this.tokenOf(value) === this.tokenOf(empty);
    const value = isEmpty(result) ? null : this.readValue(result, isWritten);
    if (isEmpty(value) || (value === '' && !isWritten(value))) return { items: [], isBatch: false };
    if (!Array.isArray(value) || isWritten(value)) return { items: [value], isBatch: false };
    return { items: value.map((item: unknown) => this.#unwrapItem(item, isWritten)), isBatch: true };
  }

  #parse(value: unknown): unknown {
    return this.#isText ? parseText(value) : value;
  }

  #fieldOf(wrapper: Readonly<Record<string, unknown>>, usual: readonly string[]): string | undefined {
    const given = this.#resultField;
    return given !== undefined && Object.hasOwn(wrapper, given) ? given : chooseField(Object.keys(wrapper), usual);
  }

  /** The content of a wrapper such as `{ value, term }`; the object itself if no field stands out. */
  #unwrap(result: unknown, usual: readonly string[]): unknown {
    if (!isRecord(result)) return result;
    if (result['found'] === false || result['empty'] === true) return null;
    if (this.#resultField !== undefined) return result[this.#resultField] ?? null;
    if (Object.keys(result).every((field) => field === 'ok')) return null;

    const field = this.#fieldOf(result, usual);
    return field === undefined ? result : (result[field] ?? null);
  }

  /** An item may come with other data, as in `{ id, item }`. */
  #unwrapItem(item: unknown, isWritten: IsWritten): unknown {
    if (!isRecord(item) || isWritten(item)) return item;
    const field = chooseField(Object.keys(item), this.#itemFields);
    if (field !== undefined) return item[field];
    return Object.values(item).some(isWritten) ? this.#refuse('one value', item) : item;
  }

  #refuse(expected: string, result: unknown): never {
    const remedy = isRecord(parseText(result)) ? `write ${this.#spell('result', 'FIELD')}` : 'answer with that';
    throw new HistoryRefused(`cannot find ${expected} in the result ${tokenWords(tokenOf(result))}: ${remedy}`);
  }
}
