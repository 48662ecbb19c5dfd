/**
 * Gives new values to a probe that was refused because its input can be used only once, like the name in a sign-up.
 *
 * A field keeps its value if the operation has ever accepted the same value twice in that field. A key that the service
 * keeps refusing is therefore still reported as a failure.
 */
import { readStatus } from '../../authoring/protocols/http-callers.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { CallEnd, NextCall } from './plan.ts';

const acceptedMax = 10_000;
const textLengthMax = 256;
const conflictStatuses: ReadonlySet<number> = new Set([400, 403, 409, 412, 422]);
const conflictPattern = /exists|duplicate|unique|registered|(?:name|mail|id)\W*(?:taken|in\W*use)|^taken$/iu;

/** Whether the reason of a decline may mean that a value is taken. */
export const isConflict = (reason: string): boolean =>
  conflictStatuses.has(readStatus(reason)) || conflictPattern.test(reason);

const canVary = (value: Value): value is string | number =>
  typeof value === 'string' ? value.length <= textLengthMax : Number.isSafeInteger(value);

/** Another value of the same form: an address stays an address, and a UUID a UUID. */
function vary(value: string | number, serial: number): Value {
  const unused = 900_000 + serial;
  if (typeof value === 'number') return unused;
  if (/^[\da-f]{8}/iu.test(value)) return `${unused}${value.slice(String(unused).length)}`;
  if (/^\d+$/u.test(value)) return String(unused);
  // The serial number is spelled in letters, because a service may allow no digits in a name.
  return `p${String(serial).replaceAll(/\d/gu, (digit) => 'abcdefghij'[Number(digit)]!)}${value}`;
}

/** What a checkpoint keeps of `FreshInputs`. */
export type SavedFreshInputs = {
  readonly open: readonly (readonly [string, ValueMap])[];
  readonly accepted: readonly string[];
  readonly reusable: readonly string[];
};

/** Learns which fields take a value only once. */
export class FreshInputs {
  /** The inputs of the changing calls that have not ended, by the id of the call. */
  #open = new Map<string, ValueMap>();
  /** The values of answered changes, as `OPERATION FIELD VALUE`. */
  #accepted = new Set<string>();
  /** The fields that have accepted one value twice, as `OPERATION FIELD`. */
  #reusable = new Set<string>();

  noteChange({ id, input }: NextCall): void {
    this.#open.set(id, input);
  }

  noteEnd({ call, name, outcome }: CallEnd): void {
    const input = this.#open.get(call);
    this.#open.delete(call);
    if (input === undefined || outcome !== 'answered') return;
    for (const field of Object.keys(input).sort()) {
      const value = input[field]!;
      if (!canVary(value)) continue;
      const entry = `${name} ${field} ${value}`;
      if (this.#accepted.has(entry)) this.#reusable.add(`${name} ${field}`);
      else if (this.#accepted.size < acceptedMax) this.#accepted.add(entry);
    }
  }

  /** Whether an operation has accepted one value twice in a field of this input. */
  hasReusableField(name: string, input: ValueMap): boolean {
    return Object.keys(input).some((field) => this.#reusable.has(`${name} ${field}`));
  }

  /**
   * New values for the fields of an input that are not reusable: for all of them on the first try, and then for each
   * alone. `serial` is unique among probes.
   */
  renew(name: string, input: ValueMap, tries: number, serial: number): ValueMap {
    const fields = Object.keys(input)
      .sort()
      .filter((field) => canVary(input[field]!) && !this.#reusable.has(`${name} ${field}`));
    const turn = tries % (fields.length + 1);
    const varied = turn === 0 ? fields : [fields[turn - 1]!];
    const values = varied.map((field) => [field, vary(input[field] as string | number, serial)]);
    return Object.fromEntries(values);
  }

  save(): SavedFreshInputs {
    return { open: [...this.#open], accepted: [...this.#accepted], reusable: [...this.#reusable] };
  }

  load(saved: SavedFreshInputs | undefined): void {
    this.#open = new Map(saved?.open);
    this.#accepted = new Set(saved?.accepted);
    this.#reusable = new Set(saved?.reusable);
  }
}
