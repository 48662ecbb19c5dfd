/**
 * Writes values as JSON and reads the same values back.
 *
 * JSON has no bytes, no NaN and no infinities, and a journal needs them, because folding it must give the
 * same snapshots: they become `{"$bytes": hex}` and `{"$number": "NaN"}`. A key that begins with `$` gets a
 * second one, so that no real map is read as one of those. −0 becomes 0, as in canonical bytes.
 */
import type { Value, ValueMap } from '../kernel/codec.ts';
import { fromHex, toHex } from '../kernel/encoding/bytes.ts';

/** One line of JSON, without a line break. */
export function valueToJson(value: Value): string {
  // Nearly all values are plain JSON already; only the others need a copy.
  return JSON.stringify(isPlain(value) ? value : jsonOf(value));
}

function isPlain(value: Value): boolean {
  if (typeof value === 'number') return Number.isFinite(value);
  if (typeof value !== 'object' || value === null) return true;
  if (value instanceof Uint8Array) return false;
  if (Array.isArray(value)) return value.every(isPlain);
  for (const key in value) {
    if (key.startsWith('$') || !isPlain((value as ValueMap)[key]!)) return false;
  }
  return true;
}

/** The value in the form that JSON.parse returns for its line. */
export function jsonOf(value: Value): unknown {
  if (typeof value === 'number') return Number.isFinite(value) ? value : { $number: String(value) };
  if (typeof value !== 'object' || value === null) return value;
  if (value instanceof Uint8Array) return { $bytes: toHex(value) };
  if (Array.isArray(value)) return value.map(jsonOf);
  const json: Record<string, unknown> = {};
  for (const [key, item] of Object.entries(value)) {
    const part = jsonOf(item);
    if (key.startsWith('$')) json[`$${key}`] = part;
    // An assignment would set the prototype.
    else if (key === '__proto__') Object.defineProperty(json, key, { value: part, enumerable: true });
    else json[key] = part;
  }
  return json;
}

/** Parses a line that `valueToJson` wrote; undefined if the text is no such line. */
export function jsonToValue(text: string): Value | undefined {
  try {
    return unescaped(JSON.parse(text));
  } catch {
    return undefined; // The line may come from an untrusted journal; the caller names it in its error.
  }
}

/** Converts a result of JSON.parse back into a value; undefined if it has a wrong escape. */
export function valueOfJson(json: unknown): Value | undefined {
  try {
    return unescaped(json);
  } catch {
    return undefined; // An escape is wrong.
  }
}

const specialNumbers: Readonly<Record<string, number>> = { NaN, Infinity, '-Infinity': -Infinity };

function unescaped(json: unknown): Value {
  if (typeof json !== 'object' || json === null) return json as Value;
  if (Array.isArray(json)) return json.map(unescaped);
  const entries = Object.entries(json);
  const [key, item] = entries.length === 1 ? entries[0]! : [];
  if (key === '$bytes' && typeof item === 'string') return fromHex(item);
  if (key === '$number' && typeof item === 'string' && Object.hasOwn(specialNumbers, item)) {
    return specialNumbers[item]!;
  }
  return Object.fromEntries(
    entries.map(([name, part]) => {
      if (name.startsWith('$') && !name.startsWith('$$')) throw new SyntaxError(`unknown escape ${name}`);
      return [name.startsWith('$') ? name.slice(1) : name, unescaped(part)];
    }),
  );
}
