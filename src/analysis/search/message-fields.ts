/**
 * Learns which counter of its state a role sends under each key of its messages, such as `currentTerm` under `term`.
 * The search can then tell whether a message is older or newer than its receiver's state.
 */
import { absent, fieldsMax, type Field, type Fields, type Readings } from './fields.ts';

const keysMax = 64;
const samplesMin = 10;
const samplesMax = 5_000;
/** A key need not match its field every time, because the sender may have moved on while the message was under way. */
const matchShareMin = 0.7;

/** Maps the keys in one role's messages to the fields of its state. */
export class MessageFields {
  readonly #fields: Fields;
  readonly #keys = new Map<string, { samples: number; matches: Uint16Array; best: Field | undefined }>();

  constructor(fields: Fields) {
    this.#fields = fields;
  }

  /** Counts which fields match the value under a key of a message. `readings` is the sender's present state. */
  learn(key: string, sentValue: number, readings: Readings): void {
    if (sentValue === 0 || this.#fields.named(key) !== undefined) return;
    if (!this.#keys.has(key) && this.#keys.size < keysMax) {
      this.#keys.set(key, { samples: 0, matches: new Uint16Array(fieldsMax), best: undefined });
    }
    const seen = this.#keys.get(key);
    if (seen === undefined || seen.samples >= samplesMax) return;
    seen.samples += 1;
    for (const field of this.#fields.all) {
      const { kind, number, content } = readings[field.index] ?? absent;
      if (kind !== 'counter' || number !== sentValue || content !== undefined) continue;
      const matches = (seen.matches[field.index]! += 1);
      if (seen.best === undefined || matches > seen.matches[seen.best.index]!) seen.best = field;
    }
  }

  /**
   * The field whose value this key mostly carries. Until there are enough samples, it is the field of the same name.
   */
  fieldOf(key: string): Field | undefined {
    const seen = this.#keys.get(key);
    if (seen?.best === undefined || seen.samples < samplesMin) return this.#fields.named(key);
    return seen.matches[seen.best.index]! >= matchShareMin * seen.samples ? seen.best : undefined;
  }
}
