/** An array of any number of dimensions as stored in a file, read value by value without a copy. */
export interface StoredArray {
  /** File and name, for messages. */
  readonly place: string;
  /** As NumPy calls it, such as `float32`; `text` for strings. */
  readonly type: string;
  readonly shape: readonly number[];
  /** The stride of each dimension, in values. */
  readonly strides: readonly number[];
  /** The value at a position in the order of the file; NaN for a text. */
  readonly numberAt: (position: number) => number;
  /** The value at a position as a string, with every digit of a 64-bit integer. */
  readonly textAt: (position: number) => string;
}

/** The arrays of a file by name. Each is unpacked and validated on demand, so unused arrays may have any type. */
export type StoredArrays = ReadonlyMap<string, () => StoredArray>;

type Read = (view: DataView, at: number, littleEndian: boolean) => number | bigint;

const scratch = new DataView(new ArrayBuffer(4));

/** The upper half of a float32. */
function bfloat16(bits: number): number {
  scratch.setUint32(0, bits << 16);
  return scratch.getFloat32(0);
}

/** Decodes IEEE 754 binary16, which not every engine supports natively. */
function float16(bits: number): number {
  const sign = bits >> 15 === 0 ? 1 : -1;
  const exponent = (bits >> 10) & 31;
  const fraction = bits & 1023;
  if (exponent === 31) return fraction === 0 ? sign * Infinity : Number.NaN;
  return (sign * (exponent === 0 ? fraction : (1024 + fraction) * (1 << (exponent - 1)))) / 0x100_0000;
}

/** The 8-bit float E4M3 (Micikevicius et al., "FP8 Formats for Deep Learning", 2022), which has no infinities. */
function float8(bits: number): number {
  const sign = bits >> 7 === 0 ? 1 : -1;
  const exponent = (bits >> 3) & 15;
  const fraction = bits & 7;
  if (exponent === 15 && fraction === 7) return Number.NaN;
  return (sign * (exponent === 0 ? fraction : (8 + fraction) * (1 << (exponent - 1)))) / 512;
}

export interface NumberType {
  readonly name: string;
  readonly bytes: number;
  /** The type's name in each file format. */
  readonly numpy?: string;
  readonly safetensors: string;
  readonly read: Read;
}

export const numberTypes: readonly NumberType[] = [
  { name: 'bool', bytes: 1, numpy: 'b1', safetensors: 'BOOL', read: (view, at) => Math.min(1, view.getUint8(at)) },
  { name: 'uint8', bytes: 1, numpy: 'u1', safetensors: 'U8', read: (view, at) => view.getUint8(at) },
  { name: 'int8', bytes: 1, numpy: 'i1', safetensors: 'I8', read: (view, at) => view.getInt8(at) },
  { name: 'uint16', bytes: 2, numpy: 'u2', safetensors: 'U16', read: (view, at, little) => view.getUint16(at, little) },
  { name: 'int16', bytes: 2, numpy: 'i2', safetensors: 'I16', read: (view, at, little) => view.getInt16(at, little) },
  { name: 'uint32', bytes: 4, numpy: 'u4', safetensors: 'U32', read: (view, at, little) => view.getUint32(at, little) },
  { name: 'int32', bytes: 4, numpy: 'i4', safetensors: 'I32', read: (view, at, little) => view.getInt32(at, little) },
  {
    name: 'uint64',
    bytes: 8,
    numpy: 'u8',
    safetensors: 'U64',
    read: (view, at, little) => view.getBigUint64(at, little),
  },
  {
    name: 'int64',
    bytes: 8,
    numpy: 'i8',
    safetensors: 'I64',
    read: (view, at, little) => view.getBigInt64(at, little),
  },
  { name: 'float8_e4m3fn', bytes: 1, safetensors: 'F8_E4M3', read: (view, at) => float8(view.getUint8(at)) },
  { name: 'float8_e5m2', bytes: 1, safetensors: 'F8_E5M2', read: (view, at) => float16(view.getUint8(at) << 8) },
  {
    name: 'float16',
    bytes: 2,
    numpy: 'f2',
    safetensors: 'F16',
    read: (view, at, little) => float16(view.getUint16(at, little)),
  },
  { name: 'bfloat16', bytes: 2, safetensors: 'BF16', read: (view, at, little) => bfloat16(view.getUint16(at, little)) },
  {
    name: 'float32',
    bytes: 4,
    numpy: 'f4',
    safetensors: 'F32',
    read: (view, at, little) => view.getFloat32(at, little),
  },
  {
    name: 'float64',
    bytes: 8,
    numpy: 'f8',
    safetensors: 'F64',
    read: (view, at, little) => view.getFloat64(at, little),
  },
];

export const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
/** The number of values in an array of this shape. */
export const valuesIn = (shape: readonly number[]): number => shape.reduce((product, side) => product * side, 1);
/** Maximum number of dimensions, the same as in NumPy. */
export const dimensionsMax = 64;

/**
 * Computes the stride of each axis, in values. In C order the last index varies fastest, in Fortran order the first.
 */
export function stridesOf(shape: readonly number[], order: 'C' | 'Fortran'): readonly number[] {
  return shape.map((_, axis) => valuesIn(order === 'C' ? shape.slice(axis + 1) : shape.slice(0, axis)));
}

export type StoredValues = Pick<StoredArray, 'type' | 'numberAt' | 'textAt'>;

/** Gives access by position to the numbers that are stored in `data`, without copying them. */
export function storedNumbers(
  data: Uint8Array,
  { name, bytes, read }: NumberType,
  { littleEndian }: { readonly littleEndian: boolean },
): StoredValues {
  const view = viewOf(data);
  return {
    type: name,
    numberAt: (position) => Number(read(view, position * bytes, littleEndian)),
    textAt: (position) => String(read(view, position * bytes, littleEndian)),
  };
}
