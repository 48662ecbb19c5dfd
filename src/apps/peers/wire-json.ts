/**
 * Reads the JSON of the go-p2p network. As in Go, a missing field has the zero value of its type; here a mistyped one
 * has it too.
 */

export type JsonObject = Readonly<Record<string, unknown>>;

/** Go's zero time stands for every time: a step has no clock, and a clock's skew could identify a node behind Tor. */
export const zeroTime = '0001-01-01T00:00:00Z';

export const objectOf = (value: unknown): JsonObject =>
  typeof value === 'object' && value !== null ? (value as JsonObject) : {};
export const textOf = (value: unknown): string => (typeof value === 'string' ? value.toWellFormed() : '');
export const countOf = (value: unknown): number =>
  Number.isSafeInteger(value) && (value as number) > 0 ? (value as number) : 0;
export const bytesOf = (value: unknown): Uint8Array => new Uint8Array(Buffer.from(textOf(value), 'base64'));
export const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');

/** Orrery's reasons are single words. */
export const reasonOf = (value: unknown, otherwise: string): string =>
  /^[A-Za-z]{1,40}$/u.exec(textOf(value))?.[0] ?? otherwise;

export function parseObject(text: string): JsonObject {
  try {
    return objectOf(JSON.parse(text));
  } catch {
    return {}; // It then lacks the fields that its reader requires.
  }
}
