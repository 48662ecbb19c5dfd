/**
 * What a user's rule remembers from round to round, and the bytes in which a server stores it.
 *
 * The bytes are the length of an outline, the outline as JSON, and the numbers of all typed arrays in the outline's
 * order. Keys keep their order, so a rule finds its memory exactly as it left it. Every NaN is stored with the same
 * bits, because processors differ in the NaN that they compute, and aggregators compare the bytes.
 */
import { TaskRefused } from '../../kernel/node/tasks.ts';
import { printable, truncated } from '../../kernel/text/plain-words.ts';
import { assertLittleEndian } from '../floats.ts';

type MemoryValue = number | string | boolean | Float32Array | Float64Array | readonly MemoryValue[] | RuleMemory;

/**
 * What a rule keeps between rounds: numbers, strings, booleans, `Float32Array`s and `Float64Array`s, and arrays or
 * plain objects of those. It may take up to 128 MiB, in at most a million values, of which a typed array is one. A missing
 * key reads as `undefined`, but a stored `undefined` fails the merge, so remove a key with `delete`.
 *
 * @example
 * ```ts
 * import type { RuleMemory } from 'orrery/ml';
 *
 * export const memory: RuleMemory = { 'worker-0': { rounds: 2, sum: new Float64Array(10) } };
 * ```
 */
export type RuleMemory = { [key: string]: MemoryValue | undefined };

/** The most bytes of a stored memory. With the state of a strategy, it must still fit one record on a node's disk. */
export const memoryBytesMax: number = 128 * 1024 * 1024;
const valuesMax = 1_000_000;
const depthMax = 32;

/** A value without the numbers of its typed arrays. A number is text, because JSON has no -0, NaN or infinity. */
type Outline =
  | string
  | boolean
  | readonly ['number', string]
  | readonly ['float32' | 'float64', number]
  | readonly ['array', readonly Outline[]]
  | readonly ['object', readonly (readonly [string, Outline])[]];

type Floats = Float32Array | Float64Array;

const allowed = 'numbers, strings, booleans, Float32Array, Float64Array, and arrays or plain objects of those';

/** Whether a value was written as `{ … }`, in whichever realm. */
function isPlainObject(value: unknown): value is Record<string, unknown> {
  if (typeof value !== 'object' || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

function describeKind(value: unknown): string {
  if (value === null || value === undefined) return String(value);
  return typeof value === 'object' ? `an object of the class ${value.constructor?.name}` : `a ${typeof value}`;
}

/** Splits a memory into its outline and its typed arrays. `who` begins the message of a `TaskRefused`. */
function outlineMemory(memory: RuleMemory, who: string): { text: Uint8Array; arrays: Floats[]; bytes: number } {
  const arrays: Floats[] = [];
  const path: (string | number)[] = [];
  let values = 0;
  let textLength = 0;

  const refuse = (found: string, remedy: string): never => {
    const place = truncated(printable(path.map((key) => `[${JSON.stringify(key)}]`).join('')), 120);
    throw new TaskRefused(`${who} left ${found} at memory${place}: ${remedy}`);
  };
  const refuseSize = (size: string): never => {
    const remedy = 'keep less, such as the last layer alone, or a Float32Array in place of an array';
    throw new TaskRefused(`${who} left ${size} in its memory: ${remedy}`);
  };
  const tooLarge = `more than ${memoryBytesMax / 1024 / 1024} MiB`;
  const countText = (text: string): string =>
    (textLength += text.length) > memoryBytesMax ? refuseSize(tooLarge) : text;
  const outlineAt = (key: string | number, value: unknown): Outline => {
    path.push(key);
    const outlined = outline(value);
    path.pop();
    return outlined;
  };
  const outline = (value: unknown): Outline => {
    if ((values += 1) > valuesMax) refuseSize(`more than ${valuesMax} values`);
    if (path.length > depthMax) refuse(`more than ${depthMax} levels`, 'no object may contain itself');
    if (typeof value === 'string') return countText(value);
    if (typeof value === 'boolean') return value;
    if (typeof value === 'number') return ['number', Object.is(value, -0) ? '-0' : String(value)];
    if (value instanceof Float32Array || value instanceof Float64Array) {
      arrays.push(value);
      return [value instanceof Float32Array ? 'float32' : 'float64', value.length];
    }
    if (Array.isArray(value)) return ['array', Array.from(value, (item, index) => outlineAt(index, item))];
    if (!isPlainObject(value)) return refuse(describeKind(value), `a memory holds ${allowed}`);
    return ['object', Object.entries(value).map(([key, item]) => [countText(key), outlineAt(key, item)] as const)];
  };

  const text = new TextEncoder().encode(JSON.stringify(outline(memory)));
  const bytes = arrays.reduce((sum, { byteLength }) => sum + byteLength, 4 + text.length);
  return bytes > memoryBytesMax ? refuseSize(tooLarge) : { text, arrays, bytes };
}

/** Throws `TaskRefused`, with a message that begins with `who`, unless the memory can be stored. */
export function checkMemory(memory: RuleMemory, who: string): void {
  if (!isEmptyMemory(memory)) outlineMemory(memory, who);
}

/** Whether a rule has remembered nothing. */
export const isEmptyMemory = (memory: RuleMemory): boolean => Object.keys(memory).length === 0;

/** The bytes of a memory that has passed `checkMemory`. */
export function encodeMemory(memory: RuleMemory): Uint8Array {
  assertLittleEndian();
  const { text, arrays, bytes } = outlineMemory(memory, 'the rule');
  const encoded = new Uint8Array(bytes);
  const view = new DataView(encoded.buffer);
  view.setUint32(0, text.length, true);
  encoded.set(text, 4);

  let offset = 4 + text.length;
  for (const array of arrays) {
    encoded.set(new Uint8Array(array.buffer, array.byteOffset, array.byteLength), offset);
    for (let index = 0; index < array.length; index += 1) {
      if (!Number.isNaN(array[index])) continue;
      if (array instanceof Float32Array) view.setUint32(offset + 4 * index, 0x7fc0_0000, true);
      else view.setBigUint64(offset + 8 * index, 0x7ff8_0000_0000_0000n, true);
    }
    offset += array.byteLength;
  }
  return encoded;
}

/** The memory that `encodeMemory` gave these bytes for. Throws `TaskRefused` for other bytes. */
export function decodeMemory(bytes: Uint8Array): RuleMemory {
  assertLittleEndian();
  let offset = 0;
  const take = (count: number): ArrayBuffer => {
    if (!Number.isInteger(count) || count < 0 || offset + count > bytes.length) throw new RangeError('it is too short');
    offset += count;
    return new Uint8Array(bytes.subarray(offset - count, offset)).buffer;
  };
  const fill = (outline: Outline): MemoryValue => {
    if (typeof outline === 'string' || typeof outline === 'boolean') return outline;
    switch (outline[0]) {
      case 'number':
        return Number(outline[1]);
      case 'float32':
        return new Float32Array(take(4 * outline[1]));
      case 'float64':
        return new Float64Array(take(8 * outline[1]));
      case 'array':
        return outline[1].map(fill);
      case 'object':
        return Object.fromEntries(outline[1].map(([key, item]) => [key, fill(item)]));
      default:
        throw new TypeError('it has a value of an unknown kind');
    }
  };

  try {
    const text = take(new Uint32Array(take(4))[0]!);
    const memory = fill(JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(text)) as Outline);
    if (isPlainObject(memory) && offset === bytes.length) return memory as RuleMemory;
  } catch {
    // Whatever is wrong with the bytes, the remedy is the same.
  }
  throw new TaskRefused('the stored memory of the rule is damaged: resume from another checkpoint, or start anew');
}

function copyValue(value: MemoryValue | undefined): MemoryValue | undefined {
  if (typeof value !== 'object') return value;
  if (value instanceof Float32Array || value instanceof Float64Array) return value.slice();
  return Array.isArray(value) ? (value.map(copyValue) as MemoryValue[]) : copyMemory(value as RuleMemory);
}

/** A copy that shares nothing with the memory, which must have passed `checkMemory`. */
export function copyMemory(memory: RuleMemory): RuleMemory {
  return Object.fromEntries(Object.entries(memory).map(([key, value]) => [key, copyValue(value)]));
}
