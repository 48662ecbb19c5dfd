/**
 * The values of calls as a scenario writes them: in their JSON form (authoring/protocols/schemas/json-form), with `{ $bytes: HEX }` for
 * bytes and `{ $repeat: PATTERN, size: 1 MiB }` for a long text or long bytes.
 */
import type * as SchemaAST from 'effect/SchemaAST';
import type { OperationDefinition } from '../../authoring/actors/define.ts';
import { fromJsonForm, toJsonForm } from '../../authoring/protocols/schemas/json-form.ts';
import { judgeInput } from '../../host/operation-input.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { fromHex, toHex } from '../../kernel/encoding/bytes.ts';
import { limits } from '../../kernel/limits.ts';
import { dimensions, readQuantity, writeQuantity } from '../../kernel/text/units.ts';
import { fromPlain, isRecord, toPlain } from '../../kernel/values/rich-values.ts';

type Path = readonly (string | number)[];

/** A `$bytes` or `$repeat` that means nothing. */
export class ValueRefused extends Error {
  static override readonly name = 'ValueRefused';
  override readonly name = 'ValueRefused';
  readonly path: Path;

  constructor(message: string, path: Path) {
    super(message);
    this.path = path;
  }
}

/** More than an input may have, so that a scenario can show that it is declined. */
const repeatedBytesMax = 2 * limits.inputBytesMax;
const patternLengthMax = 32;

const mapFields = (fields: ValueMap, change: (part: Value, key: string) => Value): ValueMap =>
  Object.fromEntries(Object.entries(fields).map(([key, part]) => [key, change(part, key)]));

/** A pattern, repeated and cut to a length. */
export function repeated(pattern: string | Uint8Array, length: number): string | Uint8Array {
  if (typeof pattern === 'string') return ''.padEnd(length, pattern);
  const bytes = new Uint8Array(length);
  bytes.set(pattern.subarray(0, length));
  for (let filled = pattern.length; filled < length; filled *= 2) bytes.copyWithin(filled, 0, filled);
  return bytes;
}

/** A written value with its bytes and repetitions spelled out. Throws `ValueRefused`. */
export function expanded(written: Value, path: Path = [], used = { bytes: 0 }): Value {
  if (Array.isArray(written)) return written.map((item, index) => expanded(item, [...path, index], used));
  if (!isRecord(written)) return written;
  const { $bytes: hex, $repeat: unit, size } = written;
  const keys = Object.keys(written).length;
  if (hex !== undefined) {
    if (keys === 1 && typeof hex === 'string' && hex.length % 2 === 0 && !/[^0-9a-f]/u.test(hex)) return fromHex(hex);
    throw new ValueRefused(
      'expected pairs of lower-case hexadecimal digits in quotes, such as { $bytes: "00ff" }',
      path,
    );
  }
  if (unit === undefined) return mapFields(written, (part, key) => expanded(part, [...path, key], used));
  const pattern = expanded(unit, path, used);
  const length = readQuantity(typeof size === 'number' ? `${size} B` : String(size), dimensions.size);
  const isPattern = typeof pattern === 'string' || pattern instanceof Uint8Array;
  if (keys !== 2 || !isPattern || pattern.length === 0 || length === undefined) {
    throw new ValueRefused('expected a text or bytes and a size, such as { $repeat: x, size: 1 MiB }', path);
  }
  used.bytes += length;
  if (used.bytes <= repeatedBytesMax) return repeated(pattern, length);
  throw new ValueRefused(`one value may repeat up to ${writeQuantity(repeatedBytesMax, dimensions.size)}`, path);
}

/** The plain value of a written one. A part that does not fit stays as it is. */
export const readValue = (written: Value, ast: SchemaAST.AST): Value =>
  toPlain(fromJsonForm({ ast }, expanded(written)));

/** The plain input of a written call. */
export function readInput(written: ValueMap, definition: OperationDefinition | undefined): ValueMap {
  const input = definition === undefined ? written : readValue(written, definition.input.ast);
  return isRecord(input) ? input : written;
}

/** A plain input as its actor gets it, or the reason for which it is declined. */
export function admitted(definition: OperationDefinition, input: ValueMap): ValueMap | string {
  const judged = judgeInput({ operation: definition }, 'operation', fromPlain(input));
  return 'input' in judged ? judged.input : `${judged.declined}: ${judged.message}`;
}

/** A plain input as a scenario writes it. Maps are lists of pairs, which keep their order. */
export const writtenInput = (input: ValueMap): ValueMap =>
  mapFields(input, (field) => shortenValue(toJsonForm(undefined, fromPlain(field))));

function shortenValue(value: Value): Value {
  if (Array.isArray(value)) return value.map(shortenValue);
  if (typeof value !== 'string' && !(value instanceof Uint8Array)) {
    return isRecord(value) ? mapFields(value, shortenValue) : value;
  }
  const period = value.length > 2 * patternLengthMax ? periodOf(value) : undefined;
  if (period === undefined) return typeof value === 'string' ? value : { $bytes: toHex(value) };
  return { $repeat: shortenValue(value.slice(0, period)), size: writeQuantity(value.length, dimensions.size) };
}

function periodOf(value: string | Uint8Array): number | undefined {
  for (let period = 1; period <= patternLengthMax; period += 1) {
    let end = period;
    while (end < value.length && value[end] === value[end - period]) end += 1;
    if (end === value.length) return period;
  }
  return undefined;
}
