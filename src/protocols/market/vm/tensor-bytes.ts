/**
 * Lists of tensors as bytes. A list has exactly one form, and its size depends only on types and shapes.
 *
 * "OVT", the version and a 16-bit count precede the tensors. Each has a byte for its type, one for its rank, 16 bits
 * for each dimension less one, and its values. Numbers are little-endian.
 */
import { assert } from '../../../kernel/assert.ts';
import { elementsOf, elementTypes, isTensor, typeOf, type Tensor } from './tensors.ts';

const magic = [0x4f, 0x56, 0x54];
const header = [...magic, 1];
const headerBytes = header.length + 2;
const tensorsMax = 1_024;

export const isTensorFile = (bytes: Uint8Array): boolean => magic.every((byte, index) => bytes[index] === byte);

export function encodeTensors(tensors: readonly Tensor[]): Uint8Array {
  assert(tensors.length <= tensorsMax && tensors.every(isTensor), 'only tensors within the limits are encoded');
  const bytes = new Uint8Array(
    tensors.reduce((sum, { shape, values }) => sum + 2 + 2 * shape.length + values.byteLength, headerBytes),
  );
  let at = 0;
  const putShort = (short: number): void => {
    bytes[at++] = short & 255;
    bytes[at++] = short >> 8;
  };
  for (const byte of header) bytes[at++] = byte;
  putShort(tensors.length);
  for (const { shape, values } of tensors) {
    bytes[at++] = typeOf(values);
    bytes[at++] = shape.length;
    for (const length of shape) putShort(length - 1);
    if (values.length > fewValues) bytes.set(new Uint8Array(values.buffer, values.byteOffset, values.byteLength), at);
    else putValues(values, bytes, at);
    at += values.byteLength;
  }
  return bytes;
}

/** Engines keep a small array beside its object. To ask for its buffer moves it, which costs more than a loop. */
const fewValues = 16;

function putValues(values: Tensor['values'], bytes: Uint8Array, at: number): void {
  const bits = 8 * values.BYTES_PER_ELEMENT;
  for (let index = 0; index < values.length; index++) {
    for (let shift = 0; shift < bits; shift += 8) bytes[at++] = values[index]! >> shift;
  }
}

function valuesAt(bytes: Uint8Array, at: number, type: number, count: number): Tensor['values'] {
  const { array } = elementTypes[type]!;
  const width = array.BYTES_PER_ELEMENT;
  if (count <= fewValues) {
    const values = new array(count);
    for (let index = 0; index < count; index++) {
      let value = 0;
      for (let shift = 0; shift < 8 * width; shift += 8) value |= bytes[at++]! << shift;
      values[index] = value;
    }
    return values;
  }
  const offset = bytes.byteOffset + at;
  if (offset % width === 0) return new array(bytes.buffer, offset, count);
  return new array(bytes.buffer.slice(offset, offset + count * width), 0, count);
}

/** Undefined for bytes that `encodeTensors` does not write. The values may be views of `bytes`. */
export function decodeTensors(bytes: Uint8Array): Tensor[] | undefined {
  if (bytes.length < headerBytes || header.some((byte, index) => bytes[index] !== byte)) return undefined;
  const shortAt = (index: number): number => bytes[index]! | (bytes[index + 1]! << 8);
  const count = shortAt(header.length);
  if (count > tensorsMax) return undefined;
  const tensors: Tensor[] = [];
  let at = headerBytes;
  while (tensors.length < count) {
    if (at + 2 > bytes.length) return undefined;
    const type = bytes[at++]!;
    const rank = bytes[at++]!;
    if (type >= elementTypes.length || at + 2 * rank > bytes.length) return undefined;
    const shape: number[] = [];
    for (; shape.length < rank; at += 2) shape.push(shortAt(at) + 1);
    const elements = elementsOf(shape);
    if (elements === undefined) return undefined;
    const end = at + elements * elementTypes[type]!.array.BYTES_PER_ELEMENT;
    if (end > bytes.length) return undefined;
    tensors.push({ shape, values: valuesAt(bytes, at, type, elements) });
    at = end;
  }
  return at === bytes.length ? tensors : undefined;
}
