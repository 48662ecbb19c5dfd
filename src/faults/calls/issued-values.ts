/** Learns which values of calls the system has issued in its answers, such as a ticket or a one-time code. */
import type { ValueMap } from '../../kernel/codec.ts';

const valuesMax = 10_000;
const textLengthMax = 4_096;

/** What a checkpoint keeps of `IssuedValues`. */
export type SavedIssuedValues = readonly (readonly [value: string, isIssued: boolean])[];

function listLeaves(value: unknown): string[] {
  if (typeof value === 'number' || (typeof value === 'string' && value.length <= textLengthMax)) return [String(value)];
  const isCollection = typeof value === 'object' && value !== null && !ArrayBuffer.isView(value);
  return isCollection ? Object.values(value).flatMap(listLeaves) : [];
}

/** A value is *issued* if an answer had it before any input did. So an answer that repeats an input issues nothing. */
export class IssuedValues {
  #isIssued = new Map<string, boolean>();

  noteInput(input: ValueMap): void {
    this.#note(input, { isIssued: false });
  }

  noteResult(result: unknown): void {
    this.#note(result, { isIssued: true });
  }

  #note(whole: unknown, { isIssued }: { readonly isIssued: boolean }): void {
    for (const value of listLeaves(whole)) {
      if (!this.#isIssued.has(value) && this.#isIssued.size < valuesMax) this.#isIssued.set(value, isIssued);
    }
  }

  /** The fields of an input that hold an issued value. */
  listIssuedFields(input: ValueMap): string[] {
    return Object.keys(input).filter((field) => listLeaves(input[field]).some((value) => this.#isIssued.get(value)));
  }

  save(): SavedIssuedValues {
    return [...this.#isIssued];
  }

  load(saved: SavedIssuedValues | undefined): void {
    this.#isIssued = new Map(saved);
  }
}
