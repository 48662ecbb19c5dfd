/**
 * Serialises a state into the 32-bit words (words.ts) from which its fingerprint is computed. It uses the model's own
 * `fingerprint` if there is one, and otherwise the state's canonical bytes.
 */
import { encode, type Value } from '../kernel/codec.ts';
import { UserMistake } from '../kernel/user-code/user-calls.ts';
import { nameFieldInError } from '../kernel/values/plain-values.ts';
import type { Model } from './model.ts';
import type { WordWriter } from './words.ts';

/** Appends the words of `state`. Throws `InvariantViolation` for a state without bytes of its own. */
export function writeState<State>(model: Model<State, unknown>, state: State, words: WordWriter): void {
  if (model.fingerprint === undefined) words.bytes(bytesOf(state));
  else model.fingerprint(state, words);
}

function bytesOf(state: unknown): Uint8Array {
  try {
    return encode(state as Value);
  } catch (error) {
    throw nameFieldInError(error, state, 'state', ', or give the model a `fingerprint`');
  }
}

/** A state or a part of one as JSON, with the contents of its maps and sets. */
export function contentsOf(state: unknown): string {
  return JSON.stringify(state, (_, part: unknown) => {
    if (part instanceof Map || part instanceof Set) return [...part];
    return typeof part === 'bigint' ? String(part) : part;
  });
}

/** The error for a model's function, named by `what`, that has mutated a state. */
export function changedState(what: string): UserMistake {
  return new UserMistake(`${what} changed a state in place: change a copy, such as structuredClone(state)`);
}
