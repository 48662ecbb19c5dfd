/**
 * The values of a strategy of two functions: tensors, numbers and texts, also in lists and under names. A record of them is
 * one blob of canonical bytes, in which a tensor is `{ $tensor: BYTES, shape, isInteger }`.
 */
import { decode, encode, type Value } from '../../kernel/codec.ts';
import { limits } from '../../kernel/limits.ts';
import { TaskRefused, type TaskContext } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { describeValue, isObject } from '../../kernel/user-code/user-calls.ts';
import { bytesOfFloats, floatsOfBytes } from '../floats.ts';
import {
  checkTensor,
  isPlainTensor,
  isTensorName,
  mapNamed,
  mapTensors,
  NotFiniteResult,
  requireSoundValues,
  ResultRefused,
  type PlainTensor,
} from '../own-jobs/tensors.ts';

/** Values by name, with plain tensors. */
export type Values = Readonly<Record<string, unknown>>;

const depthMax = 16;

const storeTensor = ({ shape, values, isInteger = false }: PlainTensor): Value => ({
  $tensor: bytesOfFloats(values),
  shape,
  isInteger,
});

function toStored(value: unknown, what: string, depth: number): Value {
  if (value === null || value === undefined) return null;
  if (typeof value === 'string') return value.toWellFormed();
  if (typeof value === 'boolean') return value;
  if (typeof value === 'number') {
    if (Number.isFinite(value)) return value + 0;
    throw new NotFiniteResult(`${value} as ${what}`);
  }
  if (isPlainTensor(value) || ArrayBuffer.isView(value)) {
    const whole = isPlainTensor(value) ? value : { shape: [(value as Float32Array).length], values: value };
    const tensor = checkTensor(whole, what);
    requireSoundValues(tensor, what);
    return storeTensor(tensor);
  }
  if (depth >= depthMax) throw new ResultRefused(`${what}, which is nested more than ${depthMax} deep`);
  if (Array.isArray(value)) return Array.from(value, (item, at) => toStored(item, `${what}[${at}]`, depth + 1));
  if (!isObject(value) || ![Object.prototype, null].includes(Object.getPrototypeOf(value))) {
    throw new ResultRefused(
      `${describeValue(value)} as ${what}: a value holds tensors, numbers and texts in lists and objects`,
    );
  }
  const oddName = Object.keys(value).find((name) => !isTensorName(name));
  if (oddName !== undefined) {
    throw new ResultRefused(`the name ${describeValue(oddName)} in ${what}, which is not allowed`);
  }
  return mapNamed(value, (item, name) => toStored(item, what === '' ? name : `${what}.${name}`, depth + 1));
}

/** Checks some values, and stores them. Throws `ResultRefused`. */
export function writeValues(values: Values, context: TaskContext): BlobRef {
  const bytes = encode(toStored(values, '', 0));
  if (bytes.length <= limits.blobBytesMax) return context.write(bytes);
  const names = Object.keys(values).join(', ');
  throw new ResultRefused(`${bytes.length} bytes as ${names}, and they may have ${limits.blobBytesMax} together`);
}

/** Stores values that an attack has changed, and which need not be finite. */
export const writeForgedValues = (values: Values, context: TaskContext): BlobRef =>
  context.write(encode(mapTensors(values, storeTensor) as Value));

function readTensor({ $tensor: bytes, shape, isInteger }: Values): PlainTensor {
  if (!(bytes instanceof Uint8Array) || bytes.length % 4 !== 0) throw new ResultRefused('a damaged tensor');
  const tensor = checkTensor({ shape, values: floatsOfBytes(new Uint8Array(bytes)), isInteger }, 'a tensor');
  requireSoundValues(tensor, 'a tensor');
  return tensor;
}

function fromStored(value: unknown, depth: number): unknown {
  if (!isObject(value)) return value;
  if ('$tensor' in value) return readTensor(value);
  if (depth >= depthMax || ArrayBuffer.isView(value)) throw new ResultRefused('bytes or nesting that no value has');
  if (Array.isArray(value)) return value.map((item) => fromStored(item, depth + 1));
  if (!Object.keys(value).every(isTensorName)) throw new ResultRefused('a name that no value has');
  return mapNamed(value, (item) => fromStored(item, depth + 1));
}

/** Checks some values, and copies them, so that a function may change the copy. Throws `ResultRefused`. */
export const copyValues = (values: Values): Values => fromStored(toStored(values, '', 0), 0) as Values;

/** The values in some bytes, as copies; or what is wrong with the bytes, which may come from a worker that lies. */
export function parseValues(bytes: Uint8Array): Values | string {
  const stored = decode(bytes);
  if (!isObject(stored) || Array.isArray(stored) || '$tensor' in stored) return 'it holds no values by name';
  try {
    return fromStored(stored, 0) as Values;
  } catch (error) {
    if (error instanceof ResultRefused) return `it holds ${error.message}`;
    throw error;
  }
}

/** The values in a blob; undefined without one. Throws `TaskRefused`. */
export function readValues(ref: BlobRef | null | undefined, what: string, context: TaskContext): Values | undefined {
  if (ref === null || ref === undefined) return undefined;
  const values = parseValues(context.read(ref));
  if (typeof values === 'string') throw new TaskRefused(`${what} cannot be read: ${values}`);
  return values;
}

/** The value of each name in the first record that has it, or else null. */
export const pickValues = (names: readonly string[], ...records: readonly (Values | undefined)[]): Values =>
  Object.fromEntries(
    names.map((name) => [
      name,
      records.find((record) => record && Object.hasOwn(record, name) && record[name] !== undefined)?.[name] ?? null,
    ]),
  );
